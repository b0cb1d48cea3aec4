package io.milena.sql.recovery;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.common.files.AtomicFileWriter;
import java.io.ByteArrayInputStream;
import java.io.FileNotFoundException;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.Serializable;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.flink.core.fs.FileSystem;
import org.apache.kafka.common.utils.Utils;

/**
 * A file or a directory among the checkpoints, which a server shares with its jobs and with its
 * standbys. A write is atomic, durable, and visible to every later read or listing.
 *
 * @param url a URL that Flink's {@link FileSystem} accepts, without percent-encoding
 */
public record Location(String url) implements Serializable {

  private static final String LOCAL = "file:";

  /** Returns the location of a path on this machine. */
  public static Location of(Path path) {
    return new Location(LOCAL + path.toAbsolutePath().normalize());
  }

  public Location resolve(String name) {
    return new Location(url + "/" + name);
  }

  public Location parent() {
    return new Location(url.substring(0, url.lastIndexOf('/')));
  }

  public String name() {
    return url.substring(url.lastIndexOf('/') + 1);
  }

  /** Flink's local file system neither replaces a file atomically nor reports a failed listing. */
  private boolean isLocal() {
    return url.startsWith(LOCAL);
  }

  private Path local() {
    return Path.of(url.substring(LOCAL.length()));
  }

  private org.apache.flink.core.fs.Path path() {
    return new org.apache.flink.core.fs.Path(url);
  }

  private FileSystem files() throws IOException {
    return path().getFileSystem();
  }

  public boolean exists() throws IOException {
    return files().exists(path());
  }

  /** Returns when the file was written, in milliseconds since the epoch, unless it is missing. */
  public Optional<Long> modifiedMs() throws IOException {
    try {
      return Optional.of(files().getFileStatus(path()).getModificationTime());
    } catch (FileNotFoundException _) {
      return Optional.empty();
    }
  }

  /** Opens the file for reading. */
  public InputStream open() throws IOException {
    return isLocal() ? Files.newInputStream(local()) : files().open(path());
  }

  /** Returns the text of the file, unless it is missing. */
  public Optional<String> read() throws IOException {
    try (InputStream in = open()) {
      return Optional.of(new String(in.readAllBytes(), UTF_8));
    } catch (NoSuchFileException | FileNotFoundException _) {
      return Optional.empty();
    }
  }

  /** Replaces the file, and creates its directories. The last of concurrent writers wins. */
  public void write(String text) throws IOException {
    write(new ByteArrayInputStream(text.getBytes(UTF_8)));
  }

  void write(InputStream content) throws IOException {
    if (!isLocal()) {
      try (OutputStream out = files().create(path(), FileSystem.WriteMode.OVERWRITE)) {
        content.transferTo(out);
      }
      return;
    }
    SyncingFileSystem.createDirectories(parent().local().toFile());
    Path temporary =
        parent().local().resolve(UUID.randomUUID() + AtomicFileWriter.TEMPORARY_SUFFIX);
    try (FileOutputStream out = new FileOutputStream(temporary.toFile())) {
      content.transferTo(out);
      out.getFD().sync();
      Files.move(temporary, local(), StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(temporary);
    }
    AtomicFileWriter.syncDirectory(parent().local());
  }

  /** Returns the entries of the directory, which has none if it is missing. */
  public List<Location> children() throws IOException {
    try {
      if (isLocal()) {
        try (Stream<Path> entries = Files.list(local())) {
          return entries.map(Location::of).toList();
        }
      }
      return Stream.of(files().listStatus(path()))
          .map(entry -> resolve(entry.getPath().getName()))
          .toList();
    } catch (NoSuchFileException | FileNotFoundException _) {
      return List.of();
    }
  }

  /** Durably deletes the file, or the directory with its content, if it exists. */
  public void delete() throws IOException {
    if (isLocal()) {
      Utils.delete(local().toFile());
      AtomicFileWriter.syncDirectory(parent().local());
    } else {
      var _ = files().delete(path(), true);
    }
  }

  @Override
  public String toString() {
    return isLocal() ? local().toString() : url;
  }
}
