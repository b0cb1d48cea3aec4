package io.milena.network.transport;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Retrieves the certificate chain that a listener presents. The listener's own certificate comes
 * first and the CA certificate last, unless the operator omitted it.
 */
public final class ServerCertificateChain {

  private ServerCertificateChain() {}

  /**
   * Returns the chain that the peer presented on a connection.
   *
   * @param secured a socket returned by {@link TlsContext#connect}
   */
  public static List<X509Certificate> of(Socket secured) throws IOException {
    return Stream.of(((SSLSocket) secured).getSession().getPeerCertificates())
        .map(X509Certificate.class::cast)
        .toList();
  }

  /**
   * Connects to a listener and returns its chain without verifying it. The caller must verify it by
   * other means.
   */
  public static List<X509Certificate> at(InetSocketAddress listener, int timeoutMs)
      throws IOException {
    try (Socket connected = new Socket()) {
      connected.connect(listener, timeoutMs);
      connected.setSoTimeout(timeoutMs);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, new TrustManager[] {new TrustAllManager()}, null);
      SSLSocket secured =
          (SSLSocket)
              context
                  .getSocketFactory()
                  .createSocket(connected, listener.getHostString(), listener.getPort(), true);
      secured.startHandshake();
      return of(secured);
    } catch (GeneralSecurityException impossible) {
      throw new IOException(impossible);
    }
  }

  /**
   * Trusts every certificate, which is safe because no application data is sent on its connections.
   */
  private static final class TrustAllManager extends X509ExtendedTrustManager {

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) {}

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) {}

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) {}

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) {}

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
