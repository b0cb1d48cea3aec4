package io.milena.replication.transport;

import static io.milena.replication.transport.ReplicaFetchFormat.ENTRY_BYTES_MAX;
import static io.milena.replication.transport.ReplicaFetchFormat.ensureCapacity;
import static io.milena.replication.transport.ReplicaFetchFormat.readLong;
import static io.milena.replication.transport.ReplicaFetchFormat.readUnsigned;
import static io.milena.replication.transport.ReplicaFetchFormat.require;
import static org.apache.kafka.common.utils.internals.ByteUtils.writeUnsignedVarint;
import static org.apache.kafka.common.utils.internals.ByteUtils.writeVarlong;

import io.milena.network.handler.MalformedFrameException;
import io.milena.replication.stream.LogEnd;
import io.milena.replication.stream.ReplicaFetchRequest;
import io.milena.replication.stream.ReplicaFetchRequest.Acknowledge;
import io.milena.replication.stream.ReplicaFetchRequest.Add;
import io.milena.replication.stream.ReplicaFetchRequest.Entry;
import io.milena.replication.stream.ReplicaFetchRequest.Hello;
import io.milena.replication.stream.ReplicaFetchRequest.Limits;
import io.milena.replication.stream.ReplicaFetchRequest.Open;
import io.milena.replication.stream.ReplicaFetchRequest.Position;
import io.milena.replication.stream.ReplicaFetchRequest.Remove;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;

/** Encodes and decodes the requests of one connection; see {@link ReplicaFetchFormat}. */
final class RequestCodec {

  private static final int REMOVE = 0;
  private static final int ADD = 1;
  private static final int OPEN = 2;
  private static final int ACKNOWLEDGE = 3;

  private ByteBuffer out = ByteBuffer.allocate(ReplicaFetchFormat.REQUEST_HEADER_BYTES_MAX);

  /** Returns the body of a request, which is valid until the next call. */
  ByteBuffer encode(ReplicaFetchRequest request) {
    out.clear();
    if (request.hello()
        instanceof Hello(Uuid clusterId, int leaderId, int followerId, Limits limits)) {
      write(clusterId);
      out.putInt(leaderId).putInt(followerId);
      writeUnsignedVarint(limits.maxWaitMs(), out);
      writeUnsignedVarint(limits.maxBytes(), out);
      writeUnsignedVarint(limits.partitionMaxBytes(), out);
    }
    writeVarlong(request.nodeEpoch(), out);
    writeVarlong(request.receivedResponses(), out);
    request.entries().forEach(this::write);
    return out.flip();
  }

  private void write(Entry entry) {
    out = ensureCapacity(out, ENTRY_BYTES_MAX);
    int key = entry.handle() << 2;
    switch (entry) {
      case Remove _ -> writeUnsignedVarint(key | REMOVE, out);
      case Add add -> {
        writeUnsignedVarint(key | ADD, out);
        write(add.topicId());
        writeUnsignedVarint(add.partition(), out);
      }
      case Open open -> {
        writeUnsignedVarint(key | OPEN, out);
        writeUnsignedVarint(open.streamId(), out);
        write(open.position(), open.grantedBytes());
      }
      case Acknowledge acknowledge -> {
        writeUnsignedVarint(key | ACKNOWLEDGE, out);
        write(acknowledge.position(), acknowledge.grantedBytes());
      }
    }
  }

  private void write(Position position, long grantedBytes) {
    writeUnsignedVarint(position.leaderEpoch(), out);
    writeVarlong(position.checkedStartOffset(), out);
    writeVarlong(position.justifiedStartOffset(), out);
    writeVarlong(position.end().offset() - position.checkedStartOffset(), out);
    writeVarlong(position.end().offset() - position.durableEndOffset(), out);
    writeUnsignedVarint(position.end().epoch() + 1, out);
    writeVarlong(grantedBytes, out);
  }

  private void write(Uuid id) {
    out.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
  }

  /**
   * Decodes the body of a request.
   *
   * @throws MalformedFrameException if it is not a valid request
   */
  static ReplicaFetchRequest decode(ByteBuffer body, boolean hasHello)
      throws MalformedFrameException {
    Hello hello = hasHello ? readHello(body) : null;
    long nodeEpoch = readLong(body, 0, "the node epoch");
    long receivedResponses = readLong(body, 0, "the number of responses");
    List<Entry> entries = new ArrayList<>();
    while (body.hasRemaining()) {
      entries.add(readEntry(body));
    }
    return new ReplicaFetchRequest(hello, nodeEpoch, receivedResponses, entries);
  }

  private static Hello readHello(ByteBuffer body) throws MalformedFrameException {
    require(body, 24, "the hello");
    Hello hello =
        new Hello(
            readUuid(body),
            body.getInt(),
            body.getInt(),
            new Limits(
                readUnsigned(body, "the maximum wait"),
                readUnsigned(body, "the maximum bytes"),
                readUnsigned(body, "the maximum bytes per partition")));
    if (hello.followerId() < 0) {
      throw new MalformedFrameException("invalid follower node ID " + hello.followerId());
    }
    return hello;
  }

  private static Entry readEntry(ByteBuffer body) throws MalformedFrameException {
    int key = readUnsigned(body, "an entry's handle");
    int handle = key >>> 2;
    if (handle >= ReplicaFetchFormat.HANDLES_MAX) {
      throw new MalformedFrameException(
          "a replica fetch request refers to partition handle %d, but a session has at most %d partitions"
              .formatted(handle, ReplicaFetchFormat.HANDLES_MAX));
    }
    return switch (key & 3) {
      case REMOVE -> new Remove(handle);
      case ADD -> new Add(handle, readUuid(body), readUnsigned(body, "a partition"));
      case OPEN ->
          new Open(handle, readUnsigned(body, "a stream ID"), readPosition(body), readGrant(body));
      default -> new Acknowledge(handle, readPosition(body), readGrant(body));
    };
  }

  private static long readGrant(ByteBuffer body) throws MalformedFrameException {
    return readLong(body, 0, "the granted bytes");
  }

  private static Position readPosition(ByteBuffer body) throws MalformedFrameException {
    int leaderEpoch = readUnsigned(body, "a leader epoch");
    long start = readLong(body, 0, "a log start offset");
    long justified = readLong(body, 0, "a justified start offset");
    long length = readLong(body, 0, "a distance to the log end");
    if (length > Long.MAX_VALUE - start) {
      throw new MalformedFrameException(
          "the log end offset overflows: length " + length + " from log start offset " + start);
    }
    long end = start + length;
    long unflushed = readLong(body, 0, "a distance to the durable end offset");
    if (unflushed > end) {
      throw new MalformedFrameException(
          "the durable end offset is negative: " + unflushed + " below log end offset " + end);
    }
    int latestEpoch = readUnsigned(body, "the latest epoch") - 1;
    return new Position(
        leaderEpoch, start, justified, new LogEnd(end, latestEpoch), end - unflushed);
  }

  private static Uuid readUuid(ByteBuffer body) throws MalformedFrameException {
    require(body, 16, "an ID");
    return new Uuid(body.getLong(), body.getLong());
  }
}
