package io.milena.replication.transport;

import io.milena.network.handler.MalformedFrameException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.utils.internals.ByteUtils;

/**
 * The wire format of the fetch protocol between replicas, versions 1 and 2. Integers are
 * big-endian, and {@code uvarint} and {@code varlong} (zigzag) are encoded as in Kafka.
 *
 * <p>A follower's node has one connection to the leader's node, with one <em>poll</em>
 * (REPLICA_FETCH) in flight at a time. The leader responds as soon as it has something to send, or
 * after the maximum wait. Meanwhile, the follower reports changes in one-way <em>updates</em>
 * (REPLICA_FETCH_UPDATE). Both kinds of request carry entries, which are processed in order:
 *
 * <pre>
 * request   byte flags                          bit 0: a hello follows
 *           hello, in the first request of a connection:
 *             int64 int64 cluster id | int32 leader's node id | int32 follower's node id
 *           varlong node epoch                  of the follower's registration
 *           in a poll: uvarint max wait ms | uvarint max bytes | uvarint max bytes per partition
 *           entries, up to the end of the frame:
 *             uvarint handle &lt;&lt; 2 | kind
 *             0 REMOVED                         frees the handle
 *             1 ADDED     int64 int64 topic id | uvarint partition
 *             2 POSITION  byte version | uvarint leader epoch | varlong log start offset
 *                         | varlong log end - log start offset
 *                         | varlong log end - durable end offset
 *                         | uvarint latest epoch in the log + 1
 *             3 KEPT      varlong durable end offset
 *
 * response  int16 error                         if not NONE, nothing follows
 *           int32 size of the entries in bytes
 *           entries:
 *             uvarint handle | byte version     of the position that it responds to
 *             byte contents                     bit 0: diverging, 1: records, 2: error,
 *                                               3: compaction (from version 2)
 *             uvarint leader epoch | varlong high watermark | varlong log start offset
 *             int16 error                       if bit 2
 *             uvarint epoch + 1 | varlong end offset + 1
 *                                               if bit 0
 *             varlong compacted offset | varlong purged offset | uvarint purge count
 *                                               if bit 3: the position is below the first
 *             uvarint size of the records       if bit 1
 *           the records of the entries, in order, up to the end of the frame
 * </pre>
 *
 * <p>Handles are small integers, chosen by the follower, that identify partitions on this
 * connection. A POSITION entry specifies the fetch offset and acknowledges everything below it. The
 * leader responds to it with records, an error or a diverging epoch at most once, and then waits
 * for the next position. A {@link #DURABLE} entry advances the durable end offset within the last
 * position. All state ends with the connection, so a new connection starts with a hello and no
 * partitions.
 */
final class ReplicaFetchFormat {
  /** The newest version. A follower uses it unless its leader rejects it. */
  static final short VERSION = 2;

  /** The previous release's version, whose responses do not describe compaction. */
  static final short OLDEST_VERSION = 1;

  /** The exclusive upper bound for handles. No node follows this many partitions of another. */
  static final int HANDLES_MAX = 1 << 24;

  static final int HELLO = 1;

  static final int REMOVED = 0;
  static final int ADDED = 1;
  static final int POSITION = 2;
  static final int DURABLE = 3;

  static final int DIVERGING = 1;
  static final int RECORDS = 2;
  static final int ERROR = 4;
  static final int COMPACTION = 8;

  /** The size of the error code and the size field of the entries. */
  static final int RESPONSE_HEADER_BYTES = 2 + 4;

  private static final int VARINT_BYTES_MAX = 5;
  private static final int VARLONG_BYTES_MAX = 10;

  /** The maximum size of the fields that precede the entries of a request. */
  static final int REQUEST_HEADER_BYTES_MAX =
      1 + 2 * 8 + 2 * 4 + VARLONG_BYTES_MAX + 3 * VARINT_BYTES_MAX;

  /** The maximum size of a request or response entry. */
  static final int ENTRY_BYTES_MAX = 16 + 5 * VARINT_BYTES_MAX + 5 * VARLONG_BYTES_MAX;

  private ReplicaFetchFormat() {}

  /** Reads an unsigned varint and checks that it fits into a non-negative int. */
  static int readUnsigned(ByteBuffer from, String description) throws MalformedFrameException {
    int value;
    try {
      value = ByteUtils.readUnsignedVarint(from);
    } catch (RuntimeException e) {
      throw new MalformedFrameException(description + " cannot be read");
    }
    if (value < 0) {
      throw new MalformedFrameException(
          description + " has the invalid value " + Integer.toUnsignedString(value));
    }
    return value;
  }

  /** Reads a varlong and checks that it is at least {@code min}. */
  static long readLong(ByteBuffer from, long min, String description)
      throws MalformedFrameException {
    long value;
    try {
      value = ByteUtils.readVarlong(from);
    } catch (RuntimeException e) {
      throw new MalformedFrameException(description + " cannot be read");
    }
    if (value < min) {
      throw new MalformedFrameException(description + " has the invalid value " + value);
    }
    return value;
  }

  /** Checks that the frame has enough bytes left for a fixed-size field. */
  static void require(ByteBuffer from, int bytes, String description)
      throws MalformedFrameException {
    if (from.remaining() < bytes) {
      throw new MalformedFrameException("the frame ends within " + description);
    }
  }

  /**
   * Returns the buffer if it has enough space left, or else a larger copy with the same contents
   * and position.
   */
  static ByteBuffer ensureCapacity(ByteBuffer buffer, int bytes) {
    if (buffer.remaining() >= bytes) {
      return buffer;
    }
    int capacity = Math.max(2 * buffer.capacity(), buffer.position() + bytes);
    return ByteBuffer.allocate(capacity).put(buffer.flip());
  }
}
