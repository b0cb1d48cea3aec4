package io.milena.http.transport;

import java.time.Duration;

/**
 * The limits that bound the cost of slow, dead or numerous clients.
 *
 * @param connectionsMax the maximum number of open connections; further ones are closed on accept
 * @param headTimeout the maximum time from the first byte of a request to the end of its headers
 * @param idleTimeout the maximum time without traffic in either direction
 * @param stallTimeout the maximum time for which a client may not read pending data
 */
public record HttpLimits(
    int connectionsMax, Duration headTimeout, Duration idleTimeout, Duration stallTimeout) {

  /** The default limits. */
  public static final HttpLimits DEFAULT =
      new HttpLimits(
          20_000, Duration.ofSeconds(15), Duration.ofSeconds(75), Duration.ofMinutes(10));
}
