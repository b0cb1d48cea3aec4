package io.milena.http.transport;

import java.util.concurrent.atomic.LongAdder;

/** Counts the bytes received and sent on all connections, including file transfers. */
public final class HttpTraffic {

  private final LongAdder received = new LongAdder();
  private final LongAdder sent = new LongAdder();

  void received(long bytes) {
    received.add(bytes);
  }

  void sent(long bytes) {
    sent.add(bytes);
  }

  /** Returns the bytes received since startup. */
  public long received() {
    return received.sum();
  }

  /** Returns the bytes written to sockets since startup. */
  public long sent() {
    return sent.sum();
  }
}
