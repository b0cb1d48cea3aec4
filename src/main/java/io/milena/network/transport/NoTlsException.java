package io.milena.network.transport;

import java.io.IOException;

/**
 * Thrown if a peer sends another protocol instead of a TLS handshake. Nothing has been sent to the
 * peer.
 */
public final class NoTlsException extends IOException {

  private static final long serialVersionUID = 1;

  NoTlsException(String message) {
    super(message);
  }
}
