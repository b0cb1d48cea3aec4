package io.milena.metadata.journal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The unit of atomicity in the journal: either the events of one atomic write, or a deletion
 * marker.
 *
 * <pre>
 * bytes  field
 * 4      length of the body
 * 4      CRC-32C of the body
 * 1      kind: 1 events, 2 deletion        ┐
 * 2 + n  persistence id, UTF-8             │ body
 * events:   4 count, each 8 sequence number, 4 + n data
 * deletion: 8 deleted up to, inclusive, 8 highest sequence number
 * </pre>
 */
sealed interface JournalFrame {
  int HEADER_BYTES = 8;

  /** The maximum size of a frame body. A larger length indicates corruption. */
  int BODY_BYTES_MAX = 512 * 1024 * 1024;

  byte EVENTS = 1;
  byte DELETION = 2;

  /** Returns the ID of the persistent actor that this frame belongs to. */
  String persistenceId();

  /** One or more events in ascending order of sequence number. */
  record Events(String persistenceId, List<StoredEvent> events) implements JournalFrame {}

  /**
   * A deletion marker.
   *
   * @param deletedTo the sequence number of the last deleted event
   * @param highest the highest sequence number ever used, which must be remembered after its event
   *     is deleted
   */
  record Deletion(String persistenceId, long deletedTo, long highest) implements JournalFrame {}

  /** Returns the serialized header and body, ready to be written. */
  default ByteBuffer encode() {
    byte[] id = persistenceId().getBytes(UTF_8);
    if (id.length > 0xFFFF) {
      throw new IllegalArgumentException(
          "A persistence id of " + id.length + " bytes is longer than 65535");
    }
    long bodyBytes = 3L + id.length;
    bodyBytes +=
        switch (this) {
          case Events(_, var events) -> {
            long bytes = 4;
            for (StoredEvent event : events) {
              bytes += 12L + event.data().length;
            }
            yield bytes;
          }
          case Deletion _ -> 16;
        };
    if (bodyBytes > BODY_BYTES_MAX) {
      throw new IllegalArgumentException(
          "An atomic write of " + bodyBytes + " bytes is larger than " + BODY_BYTES_MAX);
    }
    var buffer = ByteBuffer.allocate(Math.toIntExact(HEADER_BYTES + bodyBytes));
    buffer.position(HEADER_BYTES);
    switch (this) {
      case Events(_, var events) -> {
        putHead(buffer, EVENTS, id);
        buffer.putInt(events.size());
        for (StoredEvent event : events) {
          buffer.putLong(event.sequenceNumber()).putInt(event.data().length).put(event.data());
        }
      }
      case Deletion(_, long deletedTo, long highest) ->
          putHead(buffer, DELETION, id).putLong(deletedTo).putLong(highest);
    }
    buffer.flip();
    buffer.putInt(0, buffer.limit() - HEADER_BYTES).putInt(4, checksum(buffer));
    return buffer;
  }

  /** Returns whether the checksum of the complete frame in the buffer is valid. */
  static boolean isIntact(ByteBuffer frame) {
    return frame.getInt(4) == checksum(frame);
  }

  /** Deserializes a complete frame whose checksum is valid. */
  static JournalFrame decode(ByteBuffer frame) {
    var body = frame.duplicate().position(HEADER_BYTES);
    byte kind = body.get();
    byte[] id = new byte[Short.toUnsignedInt(body.getShort())];
    body.get(id);
    String persistenceId = new String(id, UTF_8);
    return switch (kind) {
      case EVENTS -> {
        int count = body.getInt();
        var events = new ArrayList<StoredEvent>(count);
        for (int i = 0; i < count; i++) {
          long sequenceNumber = body.getLong();
          byte[] data = new byte[body.getInt()];
          body.get(data);
          events.add(new StoredEvent(sequenceNumber, data));
        }
        yield new Events(persistenceId, events);
      }
      case DELETION -> new Deletion(persistenceId, body.getLong(), body.getLong());
      default -> throw new JournalCorruptedException("A journal frame has unknown kind " + kind);
    };
  }

  private static ByteBuffer putHead(ByteBuffer buffer, byte kind, byte[] id) {
    return buffer.put(kind).putShort((short) id.length).put(id);
  }

  private static int checksum(ByteBuffer frame) {
    var crc = new CRC32C();
    crc.update(frame.duplicate().position(HEADER_BYTES));
    return (int) crc.getValue();
  }
}
