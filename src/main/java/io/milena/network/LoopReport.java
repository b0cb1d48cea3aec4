package io.milena.network;

import java.util.Map;

/**
 * The state of an event loop. The loop builds it on request, so that requests need not update any
 * shared gauge.
 *
 * @param idleNanos the time that the loop has waited for work since its first report
 * @param waitingProduces the Produce requests that wait for the log or for replication
 * @param waitingFetches the fetches of consumers and followers that wait for records
 * @param listeners the loop's share of each listener, by listener name
 */
public record LoopReport(
    long idleNanos, int waitingProduces, int waitingFetches, Map<String, Listener> listeners) {

  /**
   * The connections of one listener on one loop.
   *
   * @param connections the number of open connections
   * @param failedAuthentications the number of failed TLS handshakes and SASL exchanges since
   *     startup
   * @param failedReauthentications how many of these failures were re-authentications (KIP-368)
   * @param expiredSessions the number of connections closed because their SASL session had expired
   */
  public record Listener(
      int connections,
      long failedAuthentications,
      long failedReauthentications,
      long expiredSessions) {}

  /** Returns the expired sessions of all listeners. */
  public long expiredSessions() {
    return listeners.values().stream().mapToLong(Listener::expiredSessions).sum();
  }
}
