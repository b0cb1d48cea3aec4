package io.milena.replication.transport;

import static io.milena.replication.transport.ReplicaFetchFormat.ENTRY_BYTES_MAX;
import static io.milena.replication.transport.ReplicaFetchFormat.ensureCapacity;
import static io.milena.replication.transport.ReplicaFetchFormat.readLong;
import static io.milena.replication.transport.ReplicaFetchFormat.readStreamId;
import static io.milena.replication.transport.ReplicaFetchFormat.readUnsigned;
import static io.milena.replication.transport.ReplicaFetchFormat.require;
import static io.milena.replication.transport.ReplicaFetchFormat.writeStreamId;
import static org.apache.kafka.common.utils.internals.ByteUtils.writeUnsignedVarint;
import static org.apache.kafka.common.utils.internals.ByteUtils.writeVarlong;

import io.milena.network.handler.MalformedFrameException;
import io.milena.replication.stream.LogEnd;
import io.milena.replication.stream.ReplicaFetchRequest;
import io.milena.replication.stream.ReplicaFetchRequest.Acknowledge;
import io.milena.replication.stream.ReplicaFetchRequest.Add;
import io.milena.replication.stream.ReplicaFetchRequest.Entry;
import io.milena.replication.stream.ReplicaFetchRequest.Flushed;
import io.milena.replication.stream.ReplicaFetchRequest.Hello;
import io.milena.replication.stream.ReplicaFetchRequest.Open;
import io.milena.replication.stream.ReplicaFetchRequest.Poll;
import io.milena.replication.stream.ReplicaFetchRequest.Position;
import io.milena.replication.stream.ReplicaFetchRequest.Remove;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;

/** Encodes and decodes the requests of one connection; see {@link ReplicaFetchFormat}. */
final class RequestCodec {

  private static final byte HELLO = 1;

  private static final int REMOVE = 0;
  private static final int ADD = 1;
  private static final int OPEN = 2;
  private static final int ACKNOWLEDGE = 3;

  private final boolean isPolled;
  private ByteBuffer out = ByteBuffer.allocate(ReplicaFetchFormat.REQUEST_HEADER_BYTES_MAX);

  RequestCodec(short version) {
    this.isPolled = version == ReplicaFetchFormat.POLLED_VERSION;
  }

  /** Returns the body of a request, which is valid until the next call. */
  ByteBuffer encode(ReplicaFetchRequest request) {
    out.clear().put(request.hello() == null ? 0 : HELLO);
    if (request.hello() instanceof Hello(Uuid clusterId, int leaderId, int followerId)) {
      write(clusterId);
      out.putInt(leaderId).putInt(followerId);
    }
    writeVarlong(request.nodeEpoch(), out);
    if (request.poll() instanceof Poll(int maxWaitMs, int maxBytes, int partitionMaxBytes)) {
      writeUnsignedVarint(maxWaitMs, out);
      writeUnsignedVarint(maxBytes, out);
      writeUnsignedVarint(partitionMaxBytes, out);
    }
    if (!isPolled) {
      writeVarlong(request.receivedResponses(), out);
    }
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
        writeStreamId(open.streamId(), isPolled, out);
        write(open.position(), open.grantedBytes());
      }
      case Acknowledge acknowledge -> {
        writeUnsignedVarint(key | ACKNOWLEDGE, out);
        write(acknowledge.position(), acknowledge.grantedBytes());
      }
      case Flushed flushed -> {
        writeUnsignedVarint(key | ACKNOWLEDGE, out);
        writeVarlong(flushed.durableEndOffset(), out);
      }
    }
  }

  private void write(Position position, long grantedBytes) {
    writeUnsignedVarint(position.leaderEpoch(), out);
    writeVarlong(position.logStartOffset(), out);
    writeVarlong(position.end().offset() - position.logStartOffset(), out);
    writeVarlong(position.end().offset() - position.durableEndOffset(), out);
    writeUnsignedVarint(position.end().epoch() + 1, out);
    if (!isPolled) {
      writeVarlong(grantedBytes, out);
    }
  }

  private void write(Uuid id) {
    out.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
  }

  /**
   * Decodes the body of a poll or an update.
   *
   * @throws MalformedFrameException if it is not a valid request
   */
  ReplicaFetchRequest decode(ByteBuffer body, boolean isPoll) throws MalformedFrameException {
    require(body, 1, "the flags");
    int flags = body.get();
    if ((flags & ~HELLO) != 0) {
      throw new MalformedFrameException("invalid request flags " + flags);
    }
    Hello hello = flags == HELLO ? readHello(body) : null;
    long nodeEpoch = readLong(body, 0, "the node epoch");
    Poll poll =
        isPoll
            ? new Poll(
                readUnsigned(body, "the maximum wait"),
                readUnsigned(body, "the maximum bytes"),
                readUnsigned(body, "the maximum bytes per partition"))
            : null;
    long receivedResponses = isPolled ? 0 : readLong(body, 0, "the number of responses");
    List<Entry> entries = new ArrayList<>();
    while (body.hasRemaining()) {
      entries.add(readEntry(body));
    }
    return new ReplicaFetchRequest(hello, nodeEpoch, poll, receivedResponses, entries);
  }

  private static Hello readHello(ByteBuffer body) throws MalformedFrameException {
    require(body, 24, "the hello");
    Hello hello = new Hello(readUuid(body), body.getInt(), body.getInt());
    if (hello.followerId() < 0) {
      throw new MalformedFrameException("invalid follower node ID " + hello.followerId());
    }
    return hello;
  }

  private Entry readEntry(ByteBuffer body) throws MalformedFrameException {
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
          new Open(handle, readStreamId(body, isPolled), readPosition(body), readGrant(body));
      default ->
          isPolled
              ? new Flushed(handle, readLong(body, 0, "a durable end offset"))
              : new Acknowledge(handle, readPosition(body), readGrant(body));
    };
  }

  private long readGrant(ByteBuffer body) throws MalformedFrameException {
    return isPolled ? 0 : readLong(body, 0, "the granted bytes");
  }

  private static Position readPosition(ByteBuffer body) throws MalformedFrameException {
    int leaderEpoch = readUnsigned(body, "a leader epoch");
    long start = readLong(body, 0, "a log start offset");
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
    return new Position(leaderEpoch, start, new LogEnd(end, latestEpoch), end - unflushed);
  }

  private static Uuid readUuid(ByteBuffer body) throws MalformedFrameException {
    require(body, 16, "an ID");
    return new Uuid(body.getLong(), body.getLong());
  }
}
