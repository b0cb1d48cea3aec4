package io.milena.cli;

import io.milena.common.files.PropertiesFile;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Stream;
import org.apache.kafka.clients.CommonClientConfigs;
import org.jspecify.annotations.Nullable;

/**
 * The user's named client configurations. Each is a properties file that includes {@code
 * bootstrap.servers}.
 */
public record Profiles(Path directory) {
  private static final String SUFFIX = ".properties";

  /**
   * Returns the profiles in {@code $XDG_CONFIG_HOME/milena/profiles}, by default under {@code
   * ~/.config}.
   */
  public static Profiles ofUser() {
    String base = System.getenv().getOrDefault("XDG_CONFIG_HOME", "");
    Path home = Path.of(System.getenv().getOrDefault("HOME", System.getProperty("user.home")));
    return new Profiles(
        (base.isEmpty() ? home.resolve(".config") : Path.of(base)).resolve("milena/profiles"));
  }

  /** Returns the names in alphabetical order. */
  public List<String> names() throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.endsWith(SUFFIX))
          .map(name -> name.substring(0, name.length() - SUFFIX.length()))
          .sorted()
          .toList();
    }
  }

  /** Returns the profile that commands use by default. */
  public Optional<String> current() {
    try {
      return Files.exists(selection())
          ? Optional.of(Files.readString(selection()).strip())
          : Optional.empty();
    } catch (IOException failure) {
      throw Failures.failed("read " + selection(), failure);
    }
  }

  /** Makes a profile the current one, or none if the name is null. */
  public void use(@Nullable String name) throws IOException {
    if (name == null) {
      Files.deleteIfExists(selection());
    } else {
      var _ = read(name);
      Files.writeString(selection(), name + "\n");
    }
  }

  /**
   * Returns the properties of a profile.
   *
   * @throws CliException if it does not exist or has no address
   */
  public Map<String, String> read(String name) {
    Map<String, String> properties;
    try {
      properties = PropertiesFile.read(existing(name));
    } catch (IOException | IllegalArgumentException failure) {
      throw Failures.failed("read " + file(name), failure);
    }
    if (!properties.containsKey(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG)) {
      throw CliException.usage(file(name) + " has no address: add bootstrap.servers to it");
    }
    return properties;
  }

  /** Creates a profile that only its owner can read, and returns its file. */
  public Path create(String name, Map<String, String> properties) throws IOException {
    Path file = file(name);
    Files.createDirectories(directory);
    try {
      Files.createFile(
          file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    } catch (FileAlreadyExistsException exists) {
      throw new CliException(
          ExitCode.CONFLICT,
          "profile '%s' already exists: edit %s, or delete the profile first".formatted(name, file),
          exists);
    }
    Properties stored = new Properties();
    // A profile is used from any working directory.
    properties.forEach((key, value) ->
        stored.put(
            key,
            key.endsWith("store.location") && !value.contains("${")
                ? Path.of(value).toAbsolutePath().toString()
                : value));
    try (Writer writer = Files.newBufferedWriter(file)) {
      stored.store(writer, null);
    }
    return file;
  }

  /** Deletes a profile. If it was the current one, there is then none. */
  public void delete(String name) throws IOException {
    Files.delete(existing(name));
    if (current().equals(Optional.of(name))) {
      use(null);
    }
  }

  private Path selection() {
    return directory.resolve("current");
  }

  private Path existing(String name) {
    if (!Files.exists(file(name))) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          "there is no profile '%s': see 'bin/milena profiles list'".formatted(name));
    }
    return file(name);
  }

  private Path file(String name) {
    if (!name.matches("\\w[\\w.-]{0,99}")) {
      throw CliException.usage(
          "'%s' is not a valid profile name: use letters, digits, '.', '_' and '-'"
              .formatted(name));
    }
    return directory.resolve(name + SUFFIX);
  }
}
