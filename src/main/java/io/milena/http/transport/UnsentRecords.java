package io.milena.http.transport;

import java.util.ArrayDeque;

/**
 * Counts the records that wait for one socket as {@link ResponseMemory}, wherever Akka buffers
 * them. A buffer counts until as many bytes as it has were sent. This class is thread-safe.
 */
final class UnsentRecords {

  private final ResponseMemory memory = new ResponseMemory();
  private final ArrayDeque<Integer> sizes = new ArrayDeque<>(0);
  private long sentOfFirst;
  private boolean isClosed;

  synchronized void add(int sizeBytes) {
    if (!isClosed) {
      sizes.add(sizeBytes);
      memory.add(sizeBytes);
    }
  }

  synchronized void onSent(long bytes) {
    sentOfFirst += bytes;
    while (!sizes.isEmpty() && sentOfFirst >= sizes.element()) {
      int size = sizes.remove();
      sentOfFirst -= size;
      memory.add(-size);
    }
    if (sizes.isEmpty()) {
      sentOfFirst = 0;
    }
  }

  synchronized void close() {
    isClosed = true;
    sizes.clear();
    memory.resize(0);
  }
}
