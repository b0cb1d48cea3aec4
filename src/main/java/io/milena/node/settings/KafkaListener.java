package io.milena.node.settings;

import java.util.Optional;
import org.apache.kafka.common.security.auth.SecurityProtocol;

/**
 * A Kafka listener of this node (KIP-103).
 *
 * @param name the listener name in upper case
 * @param protocol the security protocol, from {@code listener.security.protocol.map}
 * @param bind the address to listen on
 * @param advertised the advertised address, where port 0 stands for the bound port; empty if {@code
 *     advertised.listeners} omits this listener
 */
public record KafkaListener(
    String name, SecurityProtocol protocol, HostPort bind, Optional<HostPort> advertised) {

  /** Returns whether clients must authenticate with SASL. */
  public boolean isSasl() {
    return protocol == SecurityProtocol.SASL_PLAINTEXT || protocol == SecurityProtocol.SASL_SSL;
  }

  /**
   * Returns the address that clients connect to, or would connect to if the listener were
   * advertised.
   */
  public HostPort connectAddress() {
    HostPort advertisedAddress = advertised.orElse(bind).connectAddress();
    return advertisedAddress.port() == 0
        ? advertisedAddress.withPort(bind.port())
        : advertisedAddress;
  }

  /** Returns a copy with the port that was actually bound. */
  KafkaListener at(int port) {
    return new KafkaListener(name, protocol, bind.withPort(port), advertised);
  }
}
