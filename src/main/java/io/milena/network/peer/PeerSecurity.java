package io.milena.network.peer;

import io.milena.network.transport.TlsContext;
import io.milena.network.transport.TlsFailure;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import javax.net.ssl.SSLException;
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

  /**
   * Performs the TLS handshake, if any, on a newly connected socket. Blocks.
   *
   * @param node the requested address, whose host name the server's certificate must match
   * @param timeoutMs the timeout for each read from the other node
   * @return the socket to use from now on; closing it closes the underlying socket
   * @throws IOException if either side rejects the other
   */
  public Socket secure(Socket connected, InetSocketAddress node, int timeoutMs) throws IOException {
    if (tls == null) {
      return connected;
    }
    connected.setSoTimeout(timeoutMs);
    try {
      Socket secured = tls.connect(connected, node.getHostString(), node.getPort());
      secured.setSoTimeout(0);
      return secured;
    } catch (SSLException e) {
      throw new IOException(TlsFailure.ofNode(e), e);
    }
  }
}
