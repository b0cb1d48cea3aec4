package io.milena.network.transport;

import java.nio.channels.SelectionKey;

/** The event that the setup of a connection is waiting for. */
public enum Awaited {
  /** The TCP connection. */
  CONNECT(SelectionKey.OP_CONNECT),
  /** More bytes from the peer. */
  READ(SelectionKey.OP_READ),
  /** Space in the socket's send buffer. */
  WRITE(SelectionKey.OP_WRITE),
  /** A call to {@link TlsTransport#compute}. */
  TASK(0),
  /** The setup is complete. */
  NOTHING(0);

  /** The selector operation that signals the event, or 0 if there is none. */
  public final int operation;

  Awaited(int operation) {
    this.operation = operation;
  }
}
