package io.milena.http.transport;

import io.milena.common.budget.HeapAccount;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;

/**
 * The heap budget of everything that clients can make the port hold before they authenticate. A
 * connection is never made to wait or rejected for lack of memory. Instead, others are evicted:
 * first the large holders and then the rest, each in the order of their age. A health probe is
 * small and brief, so it is the last. This class is thread-safe.
 */
final class ConnectionMemory {

  /** A connection that holds more than this is a large holder. */
  static final int ORDINARY_BYTES_MAX = 128 * 1024;

  private final HeapAccount account;

  // These fields, and those of all shares, are guarded by this.
  private final SequencedSet<Share> large = new LinkedHashSet<>();
  private final SequencedSet<Share> ordinary = new LinkedHashSet<>();

  ConnectionMemory(HeapAccount account) {
    this.account = account;
  }

  /**
   * Returns an empty share.
   *
   * @param evict closes the connection; runs at most once, on the thread that needs the memory
   */
  Share share(Runnable evict) {
    return new Share(evict);
  }

  private synchronized List<Share> resize(Share share, int bytes) {
    List<Share> evicted = new ArrayList<>();
    if (!share.isClosed) {
      set(share, bytes);
    }
    while (account.isReachedBy(account.heldBytes() - 1)) {
      Share oldest = (large.isEmpty() ? ordinary : large).getFirst();
      close(oldest);
      evicted.add(oldest);
    }
    return evicted;
  }

  private synchronized void close(Share share) {
    set(share, 0);
    share.isClosed = true;
  }

  private void set(Share share, int bytes) {
    account.add(bytes - share.bytes);
    share.bytes = bytes;
    include(large, share, bytes > ORDINARY_BYTES_MAX);
    include(ordinary, share, bytes > 0 && bytes <= ORDINARY_BYTES_MAX);
  }

  private static void include(SequencedSet<Share> holders, Share share, boolean isIncluded) {
    if (isIncluded) {
      holders.add(share);
    } else {
      holders.remove(share);
    }
  }

  /** The part of the budget that one connection holds. */
  final class Share {
    private final Runnable evict;
    private volatile int bytes;
    private boolean isClosed;

    private Share(Runnable evict) {
      this.evict = evict;
    }

    /** Sets the size, and evicts connections, possibly this one, until all of them fit. */
    void resize(int wantedBytes) {
      // The requests of authenticated clients normally hold nothing, and take no shared lock.
      if (wantedBytes != bytes) {
        ConnectionMemory.this.resize(this, wantedBytes).forEach(evicted -> evicted.evict.run());
      }
    }

    /** Releases this share, and ignores later changes. */
    void close() {
      ConnectionMemory.this.close(this);
    }
  }
}
