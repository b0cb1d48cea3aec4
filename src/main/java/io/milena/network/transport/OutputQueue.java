package io.milena.network.transport;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Collection;

/**
 * The output that a connection's socket has not accepted yet, in order. It holds at most one {@link
 * ResponseBatch}, because no response is serialized while the queue is not empty.
 */
public final class OutputQueue {
  /**
   * The maximum number of buffers in one gathering write. Linux accepts 1,024, but the JDK passes
   * 16 at a time.
   */
  private static final int GATHER_MAX = 16;

  private final ArrayDeque<OutputPart> parts = new ArrayDeque<>();
  private final ByteBuffer[] gather = new ByteBuffer[GATHER_MAX];

  public boolean isEmpty() {
    return parts.isEmpty();
  }

  public void add(OutputPart part) {
    parts.addLast(part);
  }

  public void addAll(Collection<OutputPart> more) {
    parts.addAll(more);
  }

  /**
   * Returns whether the next write includes a file region, which only a disk task may send. Bytes
   * before a region wait for it if they can share its packet, which saves the peer a wake-up.
   */
  public boolean needsFile(Transport transport) {
    return startsWithRegion() || (transport.combinesWrites() && regionBytes() > 0);
  }

  private boolean startsWithRegion() {
    return parts.peekFirst() instanceof OutputPart.Region;
  }

  /** Returns the size of the file regions that have not been sent completely. */
  public long regionBytes() {
    long bytes = 0;
    for (OutputPart part : parts) {
      bytes += part instanceof OutputPart.Region region ? region.sizeBytes : 0;
    }
    return bytes;
  }

  /**
   * Writes until the socket takes no more or everything is written. It may block on a disk if the
   * queue holds file regions.
   *
   * @return the number of bytes written
   */
  public long writeTo(Transport transport) throws IOException {
    return regionBytes() > 0
        ? transport.combine(() -> write(transport, true))
        : write(transport, false);
  }

  /** Like {@link #writeTo}, but stops when it {@link #needsFile}, and therefore never blocks. */
  public long writeMemoryTo(Transport transport) throws IOException {
    return needsFile(transport) ? 0 : write(transport, false);
  }

  private long write(Transport transport, boolean withRegions) throws IOException {
    long total = 0;
    while (!parts.isEmpty() && (withRegions || !startsWithRegion())) {
      long written =
          parts.peekFirst() instanceof OutputPart.Region region
              ? writeRegion(region, transport)
              : writeBytes(transport);
      if (written <= 0 && !parts.isEmpty()) {
        break;
      }
      total += written;
    }
    return total;
  }

  /**
   * Copies the parts that are in the event loop's write buffer, which the loop is about to reuse.
   */
  public void leaveLoopBuffer(BufferPool pool) {
    int count = parts.size();
    for (int i = 0; i < count; i++) {
      OutputPart part = parts.removeFirst();
      if (part instanceof OutputPart.Bytes(ByteBuffer bytes, _, boolean ofLoop) && ofLoop) {
        PooledBuffer copy = pool.acquire(bytes.remaining());
        copy.bytes.put(bytes).flip();
        part = new OutputPart.Bytes(copy.bytes, copy, false);
      }
      parts.addLast(part);
    }
  }

  public void clear() {
    while (!parts.isEmpty()) {
      release(parts.removeFirst());
    }
  }

  private long writeRegion(OutputPart.Region region, Transport transport) throws IOException {
    long written = 0;
    while (region.writtenBytes < region.sizeBytes) {
      int sent =
          region.records.writeTo(
              transport, region.writtenBytes, region.sizeBytes - region.writtenBytes);
      if (sent <= 0) {
        return written;
      }
      region.writtenBytes += sent;
      written += sent;
    }
    parts.removeFirst();
    return written;
  }

  private long writeBytes(Transport transport) throws IOException {
    int count = 0;
    for (OutputPart part : parts) {
      if (count == GATHER_MAX || !(part instanceof OutputPart.Bytes bytes)) {
        break;
      }
      gather[count++] = bytes.bytes();
    }
    long written = count == 1 ? transport.write(gather[0]) : transport.write(gather, 0, count);
    while (parts.peekFirst() instanceof OutputPart.Bytes first && !first.bytes().hasRemaining()) {
      release(parts.removeFirst());
    }
    return written;
  }

  private static void release(OutputPart part) {
    if (part instanceof OutputPart.Bytes(_, PooledBuffer owner, _) && owner != null) {
      owner.release();
    }
  }
}
