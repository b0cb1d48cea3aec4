package io.milena.storage.segment;

import io.milena.common.files.ResourceShortage;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Thrown if a log cannot read or write its files. The message names the directory, the problem and
 * the remedy.
 */
public final class LogFailedException extends RuntimeException {

  /** The kind of failure, which determines whether a retry can succeed. */
  public enum Kind {
    /**
     * The disk or the heap is full, or no file descriptor is available. The failed append left
     * nothing in the log, and the log works again as soon as the resource is available.
     */
    SHORTAGE,
    /** Any other I/O error. The log should be taken offline. */
    IO,
    /** The enclosing log directory has failed, and that failure has already been reported. */
    DIRECTORY,
    /** The contents of the files are corrupt. */
    CORRUPT
  }

  private final Kind kind;
  private final Path directory;
  private final long firstLostOffset;

  private LogFailedException(Kind kind, Path directory, String message, Throwable cause) {
    this(kind, directory, message, cause, Long.MAX_VALUE);
  }

  private LogFailedException(
      Kind kind, Path directory, String message, Throwable cause, long firstLostOffset) {
    super(message, cause);
    this.kind = kind;
    this.directory = directory;
    this.firstLostOffset = firstLostOffset;
  }

  /**
   * Wraps a file system exception.
   *
   * @param directory the log's directory
   * @param operation the failed operation, such as "appending 12 bytes to 000.log"
   */
  public static LogFailedException of(Path directory, String operation, IOException cause) {
    if (cause instanceof CorruptSegmentException) {
      return corruptRecords(directory, String.valueOf(cause.getMessage()));
    }
    ResourceShortage shortage = shortage(cause);
    String remedy;
    if (shortage != null) {
      remedy = shortage.remedy() + "; the log then resumes automatically";
    } else if (cause instanceof MissingLogFileException) {
      remedy = String.valueOf(cause.getMessage());
    } else {
      remedy = reason(cause) + ": check the disk and the permissions of the directory";
    }
    return new LogFailedException(
        shortage == null ? Kind.IO : Kind.SHORTAGE,
        directory,
        "log " + directory + " failed while " + operation + ": " + remedy,
        cause,
        // Other files may be missing too.
        cause instanceof MissingLogFileException ? 0 : Long.MAX_VALUE);
  }

  /** Describes the cause, because the message of a file system exception is only the file name. */
  private static String reason(IOException cause) {
    String message = String.valueOf(cause.getMessage());
    return switch (cause) {
      case NoSuchFileException _ -> message + " does not exist";
      case AccessDeniedException _ -> "no permission for " + message;
      case NotDirectoryException _ -> message + " is not a directory";
      case FileAlreadyExistsException _ -> message + " already exists";
      case ClosedChannelException _ -> "its file was closed concurrently";
      default -> cause.getMessage() == null ? cause.getClass().getSimpleName() : message;
    };
  }

  /** Returns an exception for a log whose enclosing log directory has failed. */
  public static LogFailedException ofDirectory(Path directory, Path logDirectory) {
    String description = "log directory " + logDirectory + " failed";
    return new LogFailedException(
        Kind.DIRECTORY, directory, description, new IOException(description));
  }

  /** Returns an exception for a log whose state the heap has no room for. */
  public static LogFailedException ofHeap(Path directory, String description) {
    return new LogFailedException(
        Kind.SHORTAGE, directory, description, new IOException(description));
  }

  /** Returns an exception after which a log is opened again, as after a shortage. */
  public static LogFailedException ofRestart(Path directory, String description) {
    return ofHeap(directory, description);
  }

  /** Returns an exception for an append that would use the space that maintenance needs. */
  public static LogFailedException ofReserve(
      Path directory, int appendBytes, long freeBytes, long reserveBytes) {
    String description =
        ("log %s cannot append %d bytes, because its disk is full: %d bytes are free, and %d are"
                + " reserved for maintenance. Free some space, or shorten retention; the log then"
                + " resumes automatically")
            .formatted(directory, appendBytes, freeBytes, reserveBytes);
    return new LogFailedException(
        Kind.SHORTAGE, directory, description, new IOException(description));
  }

  /** Returns an exception for corrupt records, with repair instructions. */
  static LogFailedException corruptRecords(Path directory, String description) {
    return corrupt(
        directory,
        description
            + "; stop the node, then run 'bin/milena log check "
            + directory
            + "' to inspect the log and 'bin/milena log repair' to truncate it after the last"
            + " valid batch; or restore the file, or delete the directory to copy it from another"
            + " replica");
  }

  /**
   * Returns an exception for records that are corrupt or missing here, but may exist on another
   * replica.
   *
   * @param firstOffset the offset of the first lost record
   */
  public static LogFailedException lostRecords(
      Path directory, String description, long firstOffset) {
    return new LogFailedException(
        Kind.CORRUPT,
        directory,
        "log " + directory + " has lost records: " + description,
        new IOException(description),
        firstOffset);
  }

  /** Returns an exception for corrupt file contents. */
  public static LogFailedException corrupt(Path directory, String description) {
    return new LogFailedException(
        Kind.CORRUPT,
        directory,
        "log " + directory + " is corrupt: " + description,
        new IOException(description));
  }

  public Kind kind() {
    return kind;
  }

  /** Throws this exception, unless the log works again as soon as a resource is available. */
  public void requireShortage() {
    if (kind != Kind.SHORTAGE) {
      throw this;
    }
  }

  /** Returns whether the log can be repaired on the same disk by copying the lost records again. */
  public boolean isRepairable() {
    return kind == Kind.CORRUPT || isFileMissing();
  }

  /** Returns whether a segment file was deleted or replaced while the log was open. */
  public boolean isFileMissing() {
    return getCause() instanceof MissingLogFileException;
  }

  /**
   * Returns the first offset that is known to be lost, or {@code Long.MAX_VALUE} if there is none.
   */
  public long firstLostOffset() {
    return firstLostOffset;
  }

  /** Returns the log's directory. */
  public Path directory() {
    return directory;
  }

  /**
   * Returns whether a failure is only a resource shortage. A failed fsync never is, because it
   * leaves the data on disk in an unknown state.
   */
  public static boolean isShortage(IOException e) {
    return shortage(e) != null;
  }

  /** An operation on files. */
  @FunctionalInterface
  public interface Write {
    void run() throws IOException;
  }

  /** Runs an optional write, and returns false if a resource shortage has prevented it. */
  public static boolean unlessShortage(Write write) throws IOException {
    try {
      write.run();
      return true;
    } catch (IOException e) {
      if (isShortage(e)) {
        return false;
      }
      throw e;
    }
  }

  private static @Nullable ResourceShortage shortage(IOException e) {
    return e instanceof ForceFailedException ? null : ResourceShortage.of(e);
  }
}
