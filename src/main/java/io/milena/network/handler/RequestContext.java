package io.milena.network.handler;

import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestHeader;
import org.jspecify.annotations.Nullable;

/** The context of one request: its caller, its header and its connection. */
public interface RequestContext extends ConnectionContext, Caller {

  /** Returns the request header as the client sent it. */
  RequestHeader header();

  /** Returns the version of the request body. */
  default short apiVersion() {
    return header().apiVersion();
  }

  /** Returns the client ID, or an empty string if the client sent none. */
  default String clientId() {
    return header().clientId() == null ? "" : header().clientId();
  }

  /** Returns the client library of the connection. Must be called on the network thread. */
  default ClientSoftware clientSoftware() {
    return ClientSoftware.UNKNOWN;
  }

  /** Records the client library of the connection. Must be called on the network thread. */
  default void clientSoftware(ClientSoftware software) {}

  /**
   * Returns the connection's SASL authentication state, or null if the listener does not use SASL.
   */
  default @Nullable SaslAuthentication saslAuthentication() {
    return null;
  }

  /** Returns the maximum number of record bytes that the client's quota allows in one response. */
  default int fetchBytesMax() {
    return Integer.MAX_VALUE;
  }

  /**
   * Charges partitions that are to be created or deleted to the client's {@code
   * controller_mutation_rate} quota (KIP-599). Must be called on the network thread.
   *
   * @param strictSince the first API version that supports the quota error. Older requests are
   *     accepted and throttled afterwards.
   * @return NONE, or THROTTLING_QUOTA_EXCEEDED if the topic must be rejected
   */
  default Errors countMutations(int partitions, int strictSince) {
    return Errors.NONE;
  }

  /**
   * Releases the request's buffer before the response is ready, for example while a produce request
   * waits for replication. The handler must not use the request's bytes afterwards. May be called
   * from any thread, and more than once.
   */
  default void releaseRequestBytes() {}
}
