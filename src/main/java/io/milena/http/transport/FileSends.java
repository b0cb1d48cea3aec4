package io.milena.http.transport;

import akka.util.ByteString;
import io.milena.storage.segment.FileRegion;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * The file regions in the responses of one connection. Akka HTTP only supports byte strings as
 * bodies, so a region is represented by a placeholder of the same length. The placeholder passes
 * through Akka's layer as the same object, and the region is then sent from the page cache in its
 * place. Placeholders share one array of zeros and cost a few bytes per megabyte.
 *
 * <p>Responses are sent in order, so regions are claimed in the order in which they were
 * registered. A region that is never claimed, because its response was dropped, is discarded by the
 * next claim. At most {@value #PENDING_MAX} regions can be pending.
 */
public final class FileSends {

  private static final int BLOCK_BYTES = 1 << 20;
  private static final int PENDING_MAX = 64;
  private static final byte[] ZEROS = new byte[BLOCK_BYTES];

  private final ArrayDeque<PendingRegion> promised = new ArrayDeque<>();

  private record PendingRegion(ByteString placeholder, FileRegion region) {}

  /** Registers a region and returns its placeholder, to be used exactly once on this connection. */
  public ByteString promise(FileRegion region) {
    ByteString placeholder = placeholder(region.sizeInBytes());
    synchronized (promised) {
      if (promised.size() == PENDING_MAX) {
        throw new IllegalStateException(PENDING_MAX + " file regions are already pending");
      }
      promised.add(new PendingRegion(placeholder, region));
    }
    return placeholder;
  }

  /** Returns the region that the bytes represent, or null if they are not a placeholder. */
  @SuppressWarnings("ReferenceEquality") // Placeholders are matched by identity.
  @Nullable FileRegion claim(ByteString bytes) {
    synchronized (promised) {
      if (promised.stream().noneMatch(each -> each.placeholder() == bytes)) {
        return null;
      }
      PendingRegion next = promised.remove();
      while (next.placeholder() != bytes) {
        next = promised.remove();
      }
      return next.region();
    }
  }

  private static ByteString placeholder(int sizeBytes) {
    ByteString bytes = ByteString.fromArrayUnsafe(ZEROS, 0, Math.min(sizeBytes, BLOCK_BYTES));
    for (int left = sizeBytes - BLOCK_BYTES; left > 0; left -= BLOCK_BYTES) {
      bytes = bytes.concat(ByteString.fromArrayUnsafe(ZEROS, 0, Math.min(left, BLOCK_BYTES)));
    }
    return bytes;
  }
}
