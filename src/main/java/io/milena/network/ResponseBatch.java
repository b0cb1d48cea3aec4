package io.milena.network;

import io.milena.network.handler.PrivateResponse;
import io.milena.network.transport.BufferPool;
import io.milena.network.transport.OutputPart;
import io.milena.network.transport.OutputQueue;
import io.milena.network.transport.PooledBuffer;
import io.milena.network.transport.Transport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageSizeAccumulator;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.protocol.Writable;
import org.jspecify.annotations.Nullable;

/**
 * Serializes consecutive responses of one connection, so that they are sent with one gathering
 * write. Each loop owns one batch and its memory, and uses it for one connection at a time.
 */
final class ResponseBatch {
  /** A batch this large is sent before the next response is added. */
  static final int FLUSH_BYTES = 128 * 1024;

  private static final int BUFFER_BYTES = 2 * FLUSH_BYTES;

  /** Size field and correlation id, and the empty tagged fields of a flexible header. */
  private static final int HEADER_BYTES_MAX = 9;

  /** The maximum size of a Kafka response, excluding its records. */
  private static final int RESPONSE_BYTES_MAX = 256 * 1024 * 1024;

  private final BufferPool pool;
  private final PooledBuffer memory;
  private final ArrayList<OutputPart> parts = new ArrayList<>();
  private final ResponseWriter writer = new ResponseWriter(this);
  private long sizeBytes;

  /** Bytes of the memory before this index are already in {@link #parts}, or written. */
  private int sealed;

  ResponseBatch(BufferPool pool) {
    this.pool = pool;
    this.memory = pool.acquireUncharged(BUFFER_BYTES);
  }

  boolean isEmpty() {
    return sizeBytes == 0;
  }

  boolean isFull() {
    return sizeBytes >= FLUSH_BYTES;
  }

  /**
   * Serializes a Kafka response. If that fails, the batch is unchanged.
   *
   * @param tenant is charged for the memory of a large response until its client has read it
   * @return null, or the reason why the response cannot have its memory and was not added
   */
  @Nullable String add(
      int correlationId, short headerVersion, ApiMessage body, short version, String tenant) {
    ObjectSerializationCache cache = new ObjectSerializationCache();
    MessageSizeAccumulator size = new MessageSizeAccumulator();
    body.addSize(size, cache, version);
    int inMemoryBytes = size.sizeExcludingZeroCopy();
    if (inMemoryBytes < 0 || inMemoryBytes > RESPONSE_BYTES_MAX) {
      return "its response exceeds %d bytes: request fewer resources at once"
          .formatted(RESPONSE_BYTES_MAX);
    }
    if (inMemoryBytes > BufferPool.POOLED_BYTES_MAX && !pool.admits(tenant, inMemoryBytes)) {
      return ("its response has %d bytes, and its user already holds its share of"
              + " queued.max.request.bytes")
          .formatted(inMemoryBytes);
    }
    boolean flexible = headerVersion >= 1;
    int frameBytes = Math.addExact(flexible ? 5 : 4, size.totalSize());
    add(
        correlationId,
        frameBytes,
        inMemoryBytes,
        tenant,
        out -> {
          if (flexible) {
            out.writeByte((byte) 0);
          }
          body.write(out, cache, version);
        });
    return null;
  }

  /** Serializes an inter-node response. If that fails, the batch is unchanged. */
  void add(int correlationId, PrivateResponse response) {
    int memoryBytes = response.memoryBytes();
    int frameBytes = Math.addExact(4, Math.addExact(memoryBytes, response.recordsBytes()));
    add(correlationId, frameBytes, memoryBytes, null, response::write);
  }

  /** Adds a headerless frame of at most a few kilobytes to an empty batch. */
  void addBare(byte[] frame) {
    memory.bytes.putInt(frame.length).put(frame);
    sizeBytes += 4L + frame.length;
  }

  /**
   * Serializes a response.
   *
   * @param frameBytes the size of the entire frame, excluding its size field
   * @param inMemoryBytes the number of body bytes that are copied into the buffer
   */
  private void add(
      int correlationId,
      int frameBytes,
      int inMemoryBytes,
      @Nullable String tenant,
      Consumer<Writable> body) {
    int partsBefore = parts.size();
    int positionBefore = memory.bytes.position();
    int sealedBefore = sealed;
    PooledBuffer overflow = null;
    if (inMemoryBytes + HEADER_BYTES_MAX > memory.bytes.remaining()) {
      seal();
      overflow = pool.acquire(inMemoryBytes + HEADER_BYTES_MAX, tenant);
    }
    try {
      ByteBuffer target = overflow == null ? memory.bytes : overflow.bytes;
      int start = target.position();
      target.putInt(frameBytes).putInt(correlationId);
      int spareBytes =
          Math.clamp((long) target.remaining() - inMemoryBytes - HEADER_BYTES_MAX, 0, FLUSH_BYTES);
      long partsBytes = writer.write(target, spareBytes, overflow, body);
      if (target.position() - start + partsBytes != 4L + frameBytes) {
        throw new IllegalStateException(
            "A response has %d bytes, but its declared size is %d"
                .formatted(target.position() - start + partsBytes, 4L + frameBytes));
      }
      sizeBytes += 4L + frameBytes;
    } catch (RuntimeException e) {
      while (parts.size() > partsBefore) {
        if (parts.removeLast() instanceof OutputPart.Bytes(_, PooledBuffer owner, _)
            && owner != null) {
          owner.release();
        }
      }
      memory.bytes.position(positionBefore);
      sealed = sealedBefore;
      throw e;
    } finally {
      if (overflow != null) {
        overflow.release();
      }
    }
  }

  /**
   * Sends the batch until it {@linkplain OutputQueue#needsFile needs a file}. The rest, and
   * whatever the socket does not take, moves to {@code queue}, which must be empty.
   *
   * @return the bytes written
   */
  long flush(Transport transport, OutputQueue queue) throws IOException {
    long written;
    if (parts.isEmpty()) {
      ByteBuffer bytes = memory.bytes.flip();
      written = transport.write(bytes);
      if (bytes.hasRemaining()) {
        queue.add(new OutputPart.Bytes(bytes, null, true));
        queue.leaveLoopBuffer(pool);
      }
    } else {
      seal();
      queue.addAll(parts);
      parts.clear();
      written = queue.writeMemoryTo(transport);
      queue.leaveLoopBuffer(pool);
    }
    reset();
    return written;
  }

  /** Discards the responses that have not been flushed. */
  void discard() {
    for (OutputPart part : parts) {
      if (part instanceof OutputPart.Bytes(_, PooledBuffer owner, _) && owner != null) {
        owner.release();
      }
    }
    reset();
  }

  void close() {
    discard();
    memory.release();
  }

  void addPart(OutputPart part) {
    parts.add(part);
  }

  /** Adds the bytes written to the loop's buffer since the last part as a new part. */
  void seal() {
    int end = memory.bytes.position();
    if (end > sealed) {
      parts.add(new OutputPart.Bytes(memory.bytes.slice(sealed, end - sealed), null, true));
      sealed = end;
    }
  }

  private void reset() {
    parts.clear();
    memory.bytes.clear();
    sealed = 0;
    sizeBytes = 0;
  }
}
