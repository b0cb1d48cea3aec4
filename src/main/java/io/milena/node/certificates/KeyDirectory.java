package io.milena.node.certificates;

import io.milena.cli.ImplicitClientSettings;
import io.milena.common.files.AtomicFileWriter;
import io.milena.node.settings.SecuredDefaults;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * The directory that holds those files of a secured node that grant access. A copy of the data
 * directory is useless without it.
 *
 * <p>The data directory has a symbolic link to each file, so commands, clients and the previous
 * release find them there. {@code DIR/security/key-directory} contains the directory's path. Its
 * name begins with a hash of the data directory's path, so a copy never writes to the original's.
 */
final class KeyDirectory {
  /** The file systems of memory and of a container's own layer. */
  private static final Set<String> TRANSIENT = Set.of("tmpfs", "ramfs", "overlay");

  private final Path data;
  private final Path pointer;
  private final List<Path> links;

  KeyDirectory(Path dataDirectory) {
    Path security = SecuredDefaults.directory(dataDirectory);
    this.data = dataDirectory;
    this.pointer = security.resolve("key-directory");
    this.links =
        List.of(
            security.resolve(NodeCertificates.AUTHORITY_KEY),
            security.resolve(NodeCertificates.SHARED_KEY),
            security.resolve(SecuredDefaults.NODE),
            security.resolve(SecuredDefaults.LISTENER),
            dataDirectory.resolve(ImplicitClientSettings.FILE_NAME));
  }

  /** Returns the directory that was last used, which may be missing or belong to another node. */
  Optional<Path> recorded() throws IOException {
    return Files.exists(pointer)
        ? Optional.of(Path.of(Files.readString(pointer).strip()))
        : Optional.empty();
  }

  /** Returns the directory if it exists, and was created for this data directory. */
  Optional<Path> own() throws IOException {
    Optional<Path> existing = recorded().filter(Files::isDirectory);
    return existing.isPresent() && isOwn(existing.get()) ? existing : Optional.empty();
  }

  boolean isOwn(Path directory) throws IOException {
    return String.valueOf(directory.getFileName()).startsWith(prefix());
  }

  private String prefix() throws IOException {
    byte[] path = data.toRealPath().toString().getBytes(StandardCharsets.UTF_8);
    return UUID.nameUUIDFromBytes(path).toString().substring(0, 8) + "-";
  }

  /** Creates an empty directory that only its owner can access. */
  Path createIn(Path parent) throws IOException {
    var permissions = AtomicFileWriter.permissions(parent, "rwx------");
    Path created =
        Files.createTempDirectory(
            Files.isDirectory(parent) ? parent : Files.createDirectories(parent, permissions),
            prefix(),
            permissions);
    AtomicFileWriter.syncDirectory(parent);
    return created;
  }

  /** Returns whether files in a directory, which need not exist, last as long as the data. */
  boolean isDurable(Path directory) throws IOException {
    return !TRANSIENT.contains(storeOf(directory).type()) || isWithData(directory);
  }

  /** Returns whether a directory, which need not exist, is on the data directory's volume. */
  boolean isWithData(Path directory) throws IOException {
    return storeOf(directory).equals(storeOf(data));
  }

  private static FileStore storeOf(Path directory) throws IOException {
    Path existing = directory.toAbsolutePath();
    while (!Files.exists(existing) && existing.getParent() != null) {
      existing = existing.getParent();
    }
    return Files.getFileStore(existing);
  }

  /** Returns whether the files remain on the machine when the node's process has ended. */
  boolean isOnDisk() throws IOException {
    return isDurable(own().orElse(data));
  }

  /**
   * Moves the files to a directory, and records it. If this is interrupted, each file is in one of
   * the two places, and the call can be repeated.
   *
   * @param previous where the files are if their links lead nowhere
   * @param kept the files that stay where they are
   */
  void moveTo(Path directory, Optional<Path> previous, Set<Path> kept) throws IOException {
    Files.createDirectories(SecuredDefaults.directory(data));
    for (Path link : links) {
      Path target = directory.resolve(link.getFileName());
      Path source =
          Files.isSymbolicLink(link) && !Files.exists(link)
              ? previous.map(found -> found.resolve(link.getFileName())).orElse(link)
              : link;
      if (Files.exists(source) && !leadsTo(link, target) && !kept.contains(link)) {
        // A file that a user has edited need not be UTF-8.
        AtomicFileWriter.writeSecret(target, Files.readAllBytes(source));
        link(link, target);
      }
    }
    if (!recorded().equals(Optional.of(directory))) {
      AtomicFileWriter.write(pointer, directory + "\n");
    }
    if (previous.isPresent()
        && isOwn(previous.get())
        && !Files.isSameFile(previous.get(), directory)) {
      erase(previous.get());
    }
  }

  /** Replaces one of the files. Until the node has a key directory, it is an ordinary file. */
  void write(Path link, String text) throws IOException {
    Path target = own().map(directory -> directory.resolve(link.getFileName())).orElse(link);
    AtomicFileWriter.writeSecret(target, text);
    if (!target.equals(link) && !leadsTo(link, target)) {
      link(link, target);
    }
  }

  private static boolean leadsTo(Path link, Path target) throws IOException {
    return Files.isSymbolicLink(link) && Files.readSymbolicLink(link).equals(target);
  }

  private static void link(Path link, Path target) throws IOException {
    Path temporary = link.resolveSibling(link.getFileName() + AtomicFileWriter.TEMPORARY_SUFFIX);
    Files.deleteIfExists(temporary);
    Files.move(Files.createSymbolicLink(temporary, target), link, StandardCopyOption.ATOMIC_MOVE);
    AtomicFileWriter.syncDirectory(link.toAbsolutePath().getParent());
  }

  /** Deletes the files, wherever they are. The links remain, and show that the node had keys. */
  void erase() throws IOException {
    for (Path link : links) {
      if (!Files.isSymbolicLink(link)) {
        Files.deleteIfExists(link);
      }
    }
    Optional<Path> own = own();
    if (own.isPresent()) {
      erase(own.get());
    }
  }

  private void erase(Path directory) throws IOException {
    for (Path link : links) {
      Files.deleteIfExists(directory.resolve(link.getFileName()));
    }
    AtomicFileWriter.syncDirectory(directory);
    var _ = directory.toFile().delete(); // It remains if someone has added other files.
  }
}
