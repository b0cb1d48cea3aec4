package io.milena.network.peer;

import io.milena.network.transport.TlsContext;
import org.jspecify.annotations.Nullable;

/**
 * The transport security of this node's connections to the Kafka listeners of other nodes.
 *
 * @param tls encrypts the connections and presents this node's certificate, if it has one; null for
 *     plaintext
 */
public record PeerSecurity(@Nullable TlsContext tls) {

  /** Plaintext connections. */
  public static final PeerSecurity NONE = new PeerSecurity(null);
}
