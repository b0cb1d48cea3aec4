package io.milena.common.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The file system that has a directory, according to the mount table of Linux.
 *
 * @param type its type, such as {@code ext4}
 * @param device its device number, as {@code major:minor}
 * @param location the path of the directory within that file system, which is {@code /} for a mount
 *     point. Bind mounts, as in containers and under systemd, do not change it.
 */
public record Mount(String type, String device, String location) {

  /** The format is described in proc_pid_mountinfo(5). */
  private static final String MOUNTED = "/proc/self/mountinfo";

  /** The format is described in fstab(5). */
  private static final String CONFIGURED = "/etc/fstab";

  private static final Pattern OCTAL_ESCAPE = Pattern.compile("\\\\([0-7]{3})");

  /**
   * Looks up a directory, which need not exist.
   *
   * @return empty if the platform has no mount table
   */
  public static Optional<Mount> of(Path directory) throws IOException {
    String path = asDirectory(realPath(directory).toString());
    Mount found = null;
    int longest = 0;
    // The innermost mount counts, and a later one hides those at the same place.
    for (List<String> fields : table(directory.resolve(MOUNTED))) {
      String mountPoint = asDirectory(fields.get(4));
      if (path.startsWith(mountPoint) && mountPoint.length() >= longest) {
        longest = mountPoint.length();
        String inside = asDirectory(fields.get(3)) + path.substring(longest);
        found =
            new Mount(
                fields.get(fields.indexOf("-") + 1),
                fields.get(2),
                inside.substring(0, Math.max(1, inside.length() - 1)));
      }
    }
    return Optional.ofNullable(found);
  }

  /**
   * Returns whether a directory, which need not exist, belongs on a file system that the machine
   * mounts at boot, and that is not mounted.
   */
  public static boolean isPending(Path directory) throws IOException {
    Path path = realPath(directory);
    List<Path> mounted =
        table(directory.resolve(MOUNTED)).stream().map(it -> path.resolve(it.get(4))).toList();
    for (List<String> fields : table(directory.resolve(CONFIGURED))) {
      if (fields.size() > 3
          && fields.get(1).matches("/.+")
          && !List.of(fields.get(3).split(",", -1)).contains("noauto")) {
        Path mountPoint = realPath(path.resolve(fields.get(1)));
        if (path.startsWith(mountPoint) && !mounted.isEmpty() && !mounted.contains(mountPoint)) {
          return true;
        }
      }
    }
    return false;
  }

  /** Resolves the symbolic links in the part of a path that exists. */
  private static Path realPath(Path path) throws IOException {
    Path absolute = path.toAbsolutePath().normalize();
    Path parent = absolute.getParent();
    return parent == null || Files.exists(absolute)
        ? absolute.toRealPath()
        : realPath(parent).resolve(absolute.getFileName());
  }

  /** Returns the fields of each line of a file, or no lines if it does not exist. */
  private static List<List<String>> table(Path file) throws IOException {
    String text = Files.exists(file) ? new String(Files.readAllBytes(file), UTF_8) : "";
    return text.lines()
        .map(String::strip)
        .filter(line -> !line.isEmpty() && !line.startsWith("#"))
        .map(line -> List.of(line.split("\\s+", -1)).stream().map(Mount::unescape).toList())
        .toList();
  }

  private static String asDirectory(String path) {
    return path.endsWith("/") ? path : path + "/";
  }

  private static String unescape(String field) {
    return OCTAL_ESCAPE
        .matcher(field)
        .replaceAll(code ->
            Matcher.quoteReplacement(Character.toString(Integer.parseInt(code.group(1), 8))));
  }
}
