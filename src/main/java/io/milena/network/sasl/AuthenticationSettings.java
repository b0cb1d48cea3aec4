package io.milena.network.sasl;

import java.util.List;
import java.util.Map;

/**
 * The SASL settings of a listener.
 *
 * @param mechanisms {@code sasl.enabled.mechanisms}, one or more
 * @param sessionMaxMs {@code connections.max.reauth.ms} by mechanism: the time after which a client
 *     must re-authenticate (KIP-368), or 0 for never
 * @param failureDelayMs {@code connection.failed.authentication.delay.ms}: the delay before an
 *     authentication failure is reported. The connection counts toward connection limits meanwhile.
 * @param frameMaxBytes {@code sasl.server.max.receive.size}: the maximum frame size before
 *     authentication, excluding the size field
 */
public record AuthenticationSettings(
    List<String> mechanisms,
    Map<String, Long> sessionMaxMs,
    long failureDelayMs,
    int frameMaxBytes) {

  public AuthenticationSettings {
    mechanisms = List.copyOf(mechanisms);
    sessionMaxMs = Map.copyOf(sessionMaxMs);
  }
}
