package io.milena.node;

import akka.remote.artery.tcp.SSLEngineProvider;
import io.milena.network.transport.TlsContext;
import java.net.InetAddress;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import scala.Option;

/**
 * Provides TLS for Akka remoting between the nodes of a secured cluster.
 *
 * @param tls see {@link TlsContext#ofNodes}
 */
record RemotingTls(TlsContext tls) implements SSLEngineProvider {
  @Override
  public SSLEngine createServerSSLEngine(String hostname, int port) {
    return tls.accepted(InetAddress.getLoopbackAddress()); // the peer is not known yet
  }

  @Override
  public SSLEngine createClientSSLEngine(String hostname, int port) {
    return tls.connecting(hostname, port);
  }

  @Override
  public Option<Throwable> verifyClientSession(String hostname, SSLSession session) {
    return Option.empty();
  }

  @Override
  public Option<Throwable> verifyServerSession(String hostname, SSLSession session) {
    return Option.empty();
  }
}
