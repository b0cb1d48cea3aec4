package io.milena.metadata.journal;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * A file of journal frames. Only the last segment of a journal is written to; the others are
 * sealed.
 */
final class JournalSegment implements Closeable {
  private static final String SUFFIX = ".journal";

  /** The location of a frame. */
  record Location(JournalSegment segment, long positionBytes, int sizeBytes) {}

  private final long number;
  private final Path file;
  private final FileChannel channel;
  private long sizeBytes;

  /**
   * The size of the file. The space after the frames is filled with zeros; see {@link #reserve}.
   */
  private long reservedTo;

  /** The number of frames with events that are not deleted. Maintained by {@link JournalIndex}. */
  int liveFrames;

  private JournalSegment(long number, Path file, FileChannel channel) throws IOException {
    this.number = number;
    this.file = file;
    this.channel = channel;
    sizeBytes = channel.size();
    reservedTo = sizeBytes;
  }

  static JournalSegment open(Path directory, long number) throws IOException {
    Path file = directory.resolve("%020d%s".formatted(number, SUFFIX));
    return new JournalSegment(
        number,
        file,
        FileChannel.open(
            file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE));
  }

  /** Returns the numbers of the segments in a directory, in ascending order. */
  static List<Long> numbersIn(Path directory) throws IOException {
    try (var files = Files.list(directory)) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.endsWith(SUFFIX))
          .map(name -> Long.parseLong(name.substring(0, name.length() - SUFFIX.length())))
          .sorted()
          .toList();
    }
  }

  long number() {
    return number;
  }

  Path file() {
    return file;
  }

  FileChannel channel() {
    return channel;
  }

  long sizeBytes() {
    return sizeBytes;
  }

  /**
   * Visits every frame starting at {@code from}, which must be a frame boundary.
   *
   * @return the position after the last complete and valid frame. Any data after it is a torn write
   *     or corruption.
   */
  long scan(long from, BiConsumer<JournalFrame, Location> visitor) throws IOException {
    var bytes = ByteBuffer.allocate(Math.toIntExact(sizeBytes));
    readFully(bytes, 0);
    bytes.flip();
    int position = Math.toIntExact(from);
    while (bytes.limit() - position >= JournalFrame.HEADER_BYTES) {
      int bodyBytes = bytes.getInt(position);
      long end = (long) position + JournalFrame.HEADER_BYTES + bodyBytes;
      if (bodyBytes <= 0 || end > bytes.limit()) {
        break;
      }
      var frame = bytes.slice(position, (int) end - position);
      if (!JournalFrame.isIntact(frame)) {
        break;
      }
      visitor.accept(JournalFrame.decode(frame), new Location(this, position, frame.limit()));
      position = (int) end;
    }
    return position;
  }

  /**
   * Returns the position of the frame after a corrupt frame if the corrupt frame's length is
   * plausible, and otherwise the end of the segment.
   */
  long positionAfter(long corruptFrame) throws IOException {
    var header = ByteBuffer.allocate(JournalFrame.HEADER_BYTES);
    readFully(header, corruptFrame);
    long end = corruptFrame + JournalFrame.HEADER_BYTES + header.getInt(0);
    return end > corruptFrame && end < sizeBytes ? end : sizeBytes;
  }

  /** Truncates the file to the given size. */
  void truncate(long toBytes) throws IOException {
    channel.truncate(toBytes);
    sizeBytes = toBytes;
    reservedTo = toBytes;
  }

  /**
   * Returns whether the file contains only zeros from the position on, which indicates an unused
   * reserve.
   */
  boolean isZeroFrom(long position) throws IOException {
    var bytes = ByteBuffer.allocate(Math.toIntExact(sizeBytes - position));
    readFully(bytes, position);
    bytes.flip();
    while (bytes.hasRemaining()) {
      if (bytes.get() != 0) {
        return false;
      }
    }
    return true;
  }

  /** Sets the position at which the frames end. The rest of the file is the reserve. */
  void setEnd(long position) {
    sizeBytes = position;
  }

  /** Returns the number of bytes that can be written without the file system allocating space. */
  long reservedBytes() {
    return reservedTo - sizeBytes;
  }

  /**
   * Preallocates space by writing zeros after the frames, so that appends still succeed when the
   * disk is full. This works only on file systems that overwrite in place; a copy-on-write file
   * system still needs free space.
   *
   * @throws IOException if the write fails, for example on a full disk. Part of the space may have
   *     been reserved.
   */
  void reserve(int bytes) throws IOException {
    long to = sizeBytes + bytes;
    while (reservedTo < to) {
      reservedTo += zero(reservedTo, to);
    }
  }

  /** Writes zeros at a position with a single call and returns the number of bytes written. */
  private int zero(long from, long to) throws IOException {
    return channel.write(ByteBuffer.allocate((int) Math.min(64 << 10, to - from)), from);
  }

  /**
   * The end of the frames and of the reserve, to be restored if a write fails for lack of space.
   */
  record End(long sizeBytes, long reservedTo) {}

  End end() {
    return new End(sizeBytes, reservedTo);
  }

  /** Rolls back everything written since {@code before} and restores the reserve. */
  void restore(End before) throws IOException {
    long writtenTo = Math.min(sizeBytes, before.reservedTo());
    truncate(before.reservedTo());
    sizeBytes = before.sizeBytes();
    for (long position = sizeBytes; position < writtenTo; ) {
      position += zero(position, writtenTo);
    }
  }

  /** Releases the reserve, because a sealed segment must end with its last frame. */
  void trim() throws IOException {
    if (reservedTo > sizeBytes) {
      truncate(sizeBytes);
    }
  }

  /** Appends frames without flushing them and returns their locations. */
  Location[] append(ByteBuffer[] frames) throws IOException {
    var locations = new Location[frames.length];
    long position = sizeBytes;
    for (int i = 0; i < frames.length; i++) {
      locations[i] = new Location(this, position, frames[i].remaining());
      position += frames[i].remaining();
    }
    channel.position(sizeBytes);
    while (sizeBytes < position) {
      sizeBytes += channel.write(frames);
    }
    reservedTo = Math.max(reservedTo, sizeBytes);
    return locations;
  }

  JournalFrame read(Location location) throws IOException {
    var frame = ByteBuffer.allocate(location.sizeBytes());
    readFully(frame, location.positionBytes());
    frame.flip();
    boolean isWhole =
        frame.limit() == location.sizeBytes()
            && frame.getInt(0) == location.sizeBytes() - JournalFrame.HEADER_BYTES
            && JournalFrame.isIntact(frame);
    if (!isWhole) {
      throw new JournalCorruptedException(file + " is corrupt at byte " + location.positionBytes());
    }
    return JournalFrame.decode(frame);
  }

  void delete() throws IOException {
    close();
    Files.delete(file);
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }

  private void readFully(ByteBuffer into, long position) throws IOException {
    while (into.hasRemaining()) {
      int read = channel.read(into, position + into.position());
      if (read < 0) {
        return;
      }
    }
  }
}
