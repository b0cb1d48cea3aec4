package io.milena.metadata.actor;

import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import io.milena.common.files.AtomicFileWriter;
import io.milena.common.files.PageCache;
import io.milena.metadata.raft.Marker;
import io.milena.metadata.raft.RaftCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * The file that stores a {@link Marker}. It has two slots that are overwritten in turn, so a write
 * takes one flush, needs no free space, and cannot destroy the previous content if it is torn. A
 * slot contains the CRC-32C of its other bytes, the length of the content, and the content. This
 * class is not thread-safe.
 */
final class MarkerFile {
  private static final int SLOT_BYTES = 4_096;
  private static final int SLOTS = 2;

  /**
   * The content of a slot.
   *
   * @param generation the number of writes to the file, which identifies the newer slot
   * @param sequenceNumber the journal's last event at the time of the write
   * @param fingerprint identifies the state after that event, or is {@link #NO_FINGERPRINT}
   */
  record Content(long generation, long sequenceNumber, Marker marker, long fingerprint) {}

  static final long NO_FINGERPRINT = 0;

  private final Path file;
  private long generation;

  /** Whether the file exists and both slots are valid. */
  private boolean isIntact;

  MarkerFile(Path file) {
    this.file = file;
  }

  Path path() {
    return file;
  }

  boolean isIntact() {
    return isIntact;
  }

  /**
   * Returns the newest valid slot, or empty if there is none or the file does not exist. The result
   * is durable, even if the process that wrote it was killed before its flush, or if that flush has
   * failed.
   */
  Optional<Content> read() throws IOException {
    byte[] bytes = Files.exists(file) ? Files.readAllBytes(file) : new byte[0];
    Optional<Content> newest = Optional.empty();
    int valid = 0;
    for (int slot = 0; slot < SLOTS && (slot + 1) * SLOT_BYTES <= bytes.length; slot++) {
      ByteBuffer buffer = ByteBuffer.wrap(bytes, slot * SLOT_BYTES, SLOT_BYTES).slice();
      if (buffer.getInt(0) == checksum(buffer)) {
        Content content = decode(buffer);
        valid++;
        if (newest.isEmpty() || content.generation() > generation) {
          newest = Optional.of(content);
          generation = content.generation();
        }
      }
    }
    isIntact = valid == SLOTS;
    if (newest.isPresent()) {
      if (!isRestored()) { // No node has written a restored file, and a write would hide its
        // origin.
        PageCache.markDirty(file, 0);
      }
      try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
        channel.force(false);
      }
      AtomicFileWriter.syncDirectory(file.getParent());
    }
    return newest;
  }

  /**
   * Returns whether the file was created after its last modification. Backup tools cause that,
   * because they preserve only the latter time. A snapshot of a block device does not.
   */
  boolean isRestored() throws IOException {
    var times = Files.readAttributes(file, BasicFileAttributes.class);
    return times.creationTime().compareTo(times.lastModifiedTime()) > 0;
  }

  /** Durably stores a marker. */
  void write(long sequenceNumber, Marker marker, long fingerprint) throws IOException {
    byte[] bytes = encode(new Content(generation + 1, sequenceNumber, marker, fingerprint));
    if (isIntact) {
      try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
        ByteBuffer slot = ByteBuffer.wrap(bytes);
        long start = (generation + 1) % SLOTS * SLOT_BYTES;
        while (slot.hasRemaining()) {
          channel.write(slot, start + slot.position());
        }
        channel.force(false);
      }
    } else {
      AtomicFileWriter.write(
          file, ByteBuffer.allocate(SLOTS * SLOT_BYTES).put(bytes).put(bytes).array());
      isIntact = true;
    }
    generation++;
  }

  private static byte[] encode(Content content) {
    BytesWriter out = new BytesWriter();
    out.number(content.generation());
    out.number(content.sequenceNumber());
    RaftCodec.write(out, content.marker());
    out.number(content.fingerprint());
    byte[] bytes = out.toByteArray();
    ByteBuffer slot = ByteBuffer.allocate(SLOT_BYTES).putInt(0).putInt(bytes.length).put(bytes);
    return slot.putInt(0, checksum(slot)).array();
  }

  private Content decode(ByteBuffer slot) {
    byte[] bytes = new byte[slot.getInt(Integer.BYTES)];
    slot.get(2 * Integer.BYTES, bytes);
    BytesReader in = new BytesReader(bytes, file.toString());
    return in.readFully(
        () -> new Content(in.number(), in.number(), RaftCodec.readMarker(in), in.number()));
  }

  private static int checksum(ByteBuffer slot) {
    var crc = new CRC32C();
    crc.update(slot.duplicate().clear().position(Integer.BYTES));
    return (int) crc.getValue();
  }
}
