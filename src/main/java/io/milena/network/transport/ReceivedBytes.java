package io.milena.network.transport;

/**
 * Reference-counted memory that holds received bytes. It is reused after its last release. Both
 * methods are thread-safe.
 */
public interface ReceivedBytes {
  /** Adds a reference, so that the bytes remain valid after the call that provided them. */
  ReceivedBytes retain();

  /** Releases one reference. */
  void release();
}
