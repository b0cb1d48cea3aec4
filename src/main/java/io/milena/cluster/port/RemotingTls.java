package io.milena.cluster.port;

import akka.event.EventStream;
import akka.remote.artery.tcp.SSLEngineProvider;
import io.milena.network.transport.TlsContext;
import io.milena.security.NodeTrust;
import java.net.InetAddress;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import scala.Option;

/**
 * Provides TLS for Akka remoting, and reports the handshakes of accepted connections to the {@link
 * ClusterPort}.
 *
 * @param tls see {@link TlsContext#ofNodes}
 * @param events the event stream of the actor system
 */
public record RemotingTls(TlsContext tls, EventStream events) implements SSLEngineProvider {
  @Override
  public SSLEngine createServerSSLEngine(String hostname, int port) {
    SSLEngine engine = tls.accepted(InetAddress.getLoopbackAddress()); // the peer is not known yet
    events.publish(new ClusterPort.HandshakeStarted(engine));
    return engine;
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
    if (!tls.admits(session)) {
      return Option.apply(new SSLPeerUnverifiedException(NodeTrust.REVOKED));
    }
    events.publish(new ClusterPort.HandshakeCompleted(session, () -> tls.admits(session)));
    return Option.empty();
  }
}
