package io.milena.common.files.memory;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One fault in the files of a stopped node. The target comes from a listing of the disk, so a new
 * kind of file is covered without anyone having to remember it.
 *
 * @param detail the new size for {@link Kind#SHORTEN}, the index of the bit for {@link Kind#FLIP},
 *     and the index of the backup for {@link Kind#ROLL_BACK}
 */
public record DiskDamage(Kind kind, Path path, int detail) {

  public enum Kind {
    DELETE,
    SHORTEN,
    FLIP,
    ROLL_BACK
  }

  private static final int ATTEMPTS = 50;

  /** The number of files per directory that count as recently written. */
  private static final int RECENT_FILES = 6;

  /** The number of bytes at the end of a file that receive half of all flipped bits. */
  private static final int TAIL_BYTES = 128;

  /**
   * Durably damages one file or directory, which can be the root.
   *
   * @param backups earlier results of {@link MemoryDisk#copy}, to roll back to
   * @return the damage, or null if none was found that changes the disk
   */
  public static @Nullable DiskDamage inflict(
      MemoryDisk disk, List<MemoryDisk> backups, RandomGenerator random) {
    // Choose the kind of file first, so that numerous segments do not crowd out the single files.
    Map<String, List<Path>> kinds = new TreeMap<>(Map.of("/", List.of(disk.root())));
    for (Path path : disk.list()) {
      kinds
          .computeIfAbsent(
              path.getFileName().toString().replaceAll("[0-9a-f]{32}|[0-9]+", ""),
              _ -> new ArrayList<>())
          .add(path);
    }
    return inflict(List.copyOf(kinds.values()), disk, backups, random);
  }

  /**
   * Like {@link #inflict}, but chooses among the files that were written last, in proportion to
   * their sizes. These are the files that a restarted node relies on first.
   */
  public static @Nullable DiskDamage inflictOnRecentWrites(
      MemoryDisk disk, List<MemoryDisk> backups, RandomGenerator random) {
    Map<Path, List<Path>> byDirectory = new LinkedHashMap<>();
    for (Path path : disk.list()) {
      if (Files.isRegularFile(path) && inode(path).size() > 0) {
        byDirectory.computeIfAbsent(path.getParent(), _ -> new ArrayList<>()).add(path);
      }
    }
    List<Path> weighted = new ArrayList<>();
    for (List<Path> files : byDirectory.values()) {
      files.stream()
          .sorted(Comparator.comparingLong(file -> -inode(file).modifiedMs))
          .limit(RECENT_FILES)
          .forEach(file ->
              weighted.addAll(Collections.nCopies(1 + inode(file).size() / TAIL_BYTES, file)));
    }
    return weighted.isEmpty() ? null : inflict(List.of(weighted), disk, backups, random);
  }

  private static Inode.File inode(Path file) {
    return (Inode.File) MemoryPath.of(file).disk().find(MemoryPath.of(file));
  }

  private static @Nullable DiskDamage inflict(
      List<List<Path>> groups, MemoryDisk disk, List<MemoryDisk> backups, RandomGenerator random) {
    try {
      for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
        List<Path> group = groups.get(random.nextInt(groups.size()));
        Path path = group.get(random.nextInt(group.size()));
        Kind kind = Kind.values()[random.nextInt(Kind.values().length)];
        int detail = apply(kind, path, disk, backups, random);
        if (detail >= 0) {
          disk.flushAll();
          return new DiskDamage(kind, path, detail);
        }
      }
      return null;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the detail of the damage, or -1 if it does not apply to the path. */
  private static int apply(
      Kind kind, Path path, MemoryDisk disk, List<MemoryDisk> backups, RandomGenerator random)
      throws IOException {
    if (kind == Kind.DELETE) {
      disk.restore(path, new MemoryDisk());
      return 0;
    }
    if (kind == Kind.ROLL_BACK) {
      int index = backups.isEmpty() ? -1 : random.nextInt(backups.size());
      if (index < 0
          || disk.isSameIn(backups.get(index), path)
          || !Files.exists(backups.get(index).root().resolve(path.toString()))) {
        return -1;
      }
      disk.restore(path, backups.get(index));
      return index;
    }
    if (Files.isDirectory(path) || Files.size(path) == 0) {
      return -1;
    }
    FileTime modified = Files.getLastModifiedTime(path);
    byte[] bytes = Files.readAllBytes(path);
    int detail;
    if (kind == Kind.SHORTEN) {
      detail = random.nextInt(4) == 0 ? 0 : random.nextInt(bytes.length);
      bytes = Arrays.copyOf(bytes, detail);
    } else {
      int first = random.nextBoolean() ? 0 : Math.max(0, bytes.length - TAIL_BYTES);
      detail = random.nextInt(8 * first, 8 * bytes.length);
      bytes[detail / 8] ^= (byte) (1 << (detail % 8));
    }
    Files.write(path, bytes);
    Files.setLastModifiedTime(path, modified);
    return detail;
  }
}
