package io.milena.node.joining;

import io.milena.broker.nodes.JoinApi;
import io.milena.broker.nodes.JoinResponse;
import io.milena.cluster.ClusterInfo;
import io.milena.network.peer.PeerSecurity;
import io.milena.network.peer.PrivateClient;
import io.milena.network.transport.ServerCertificateChain;
import io.milena.network.transport.TlsContext;
import io.milena.node.certificates.NodeCertificates;
import io.milena.node.settings.ClusterSettings;
import io.milena.node.settings.HostPort;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.StartupException;
import io.milena.security.JoinToken;
import io.milena.security.Pem;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Joins a secured cluster with a join token that the cluster has issued, or with its CA. */
final class JoinClient {

  private final JoinToken token;
  private final NodeCertificates certificates;

  private JoinClient(JoinToken token, NodeCertificates certificates) {
    this.token = token;
    this.certificates = certificates;
  }

  /**
   * Creates the client for a node without data.
   *
   * @throws StartupException if no valid token is configured
   */
  static JoinClient of(NodeConfig config) {
    if (!config.akka().hasPath(ClusterSettings.TOKEN)) {
      throw StartupException.wrongConfiguration(
          "joining a secured cluster requires a token: create one with 'bin/milena token' on one of"
              + " its nodes, and start this node with MILENA_TOKEN=... in the environment. To"
              + " bootstrap a new cluster, start its first node with --join none, or give all nodes"
              + " one CA with "
              + ClusterSettings.CA_DIRECTORY);
    }
    try {
      return new JoinClient(
          JoinToken.parse(config.akka().getString(ClusterSettings.TOKEN)),
          new NodeCertificates(config.dataDirectory()));
    } catch (IllegalArgumentException wrong) {
      throw StartupException.wrongConfiguration(
          "the token (MILENA_TOKEN) is invalid: " + wrong.getMessage(), wrong);
    }
  }

  /**
   * Redeems the token, and stores the cluster's CA.
   *
   * @param name the Kafka listener of a node of the cluster
   * @throws IOException if that node does not respond; the caller may try another
   * @throws StartupException if the cluster rejects this node
   */
  ClusterInfo join(HostPort name, int timeoutMs) throws IOException {
    InetSocketAddress address = new InetSocketAddress(name.host(), name.port());
    X509Certificate authority = ServerCertificateChain.at(address, timeoutMs).getLast();
    if (!JoinToken.fingerprint(authority).equals(token.fingerprint())) {
      throw StartupException.wrongConfiguration(
          "%s does not belong to the cluster that issued the token, or is being impersonated: check --join, or create a token with 'bin/milena token' on that node. If the cluster has an external CA, set %s instead"
              .formatted(name, ClusterSettings.CERTIFICATE_DIRECTORY));
    }
    TlsContext trusting =
        TlsContext.ofClient(
            Map.of(
                "ssl.truststore.type",
                "PEM",
                "ssl.truststore.certificates",
                Pem.of(List.of(authority))));
    return join(
        PrivateClient.ofNonMember(new PeerSecurity(trusting), null),
        name,
        new JoinApi.Request(token.id(), token.secret()),
        certificates,
        timeoutMs);
  }

  /**
   * Joins by proving that this node has the key of the CA. Unlike a token, this can be repeated. A
   * cluster that has removed a node also requires the token.
   *
   * @param client accepts only servers with a certificate from that CA
   * @throws IOException if that node does not respond, or does not belong to a cluster yet
   * @throws StartupException if the cluster rejects this node
   */
  static ClusterInfo joinWithAuthority(
      NodeConfig config, PrivateClient client, HostPort name, int timeoutMs) throws IOException {
    NodeCertificates certificates = new NodeCertificates(config.dataDirectory());
    JoinApi.Request request =
        new JoinApi.Request(JoinToken.AUTHORITY_ID, certificates.joinSecret());
    try {
      return join(client, name, request, certificates, timeoutMs);
    } catch (StartupException rejected) {
      if (!config.akka().hasPath(ClusterSettings.TOKEN)) {
        throw rejected;
      }
      JoinToken token = of(config).token;
      request = new JoinApi.Request(token.id(), token.secret());
      return join(client, name, request, certificates, ClusterSearch.JOIN_TIMEOUT_MS);
    }
  }

  private static ClusterInfo join(
      PrivateClient client,
      HostPort name,
      JoinApi.Request request,
      NodeCertificates certificates,
      int timeoutMs)
      throws IOException {
    InetSocketAddress address = new InetSocketAddress(name.host(), name.port());
    JoinResponse joinResponse = JoinApi.RPC.query(client, address, request, timeoutMs);
    if (!joinResponse.rejectionReason().isEmpty()) {
      throw StartupException.wrongConfiguration(
          "%s rejected the join request: %s".formatted(name, joinResponse.rejectionReason()));
    }
    if (joinResponse.authority().isEmpty() && !certificates.isExternal()) {
      throw StartupException.wrongConfiguration(
          "the cluster at %s has certificates from an external CA, so a token is not sufficient: give this node its own in %s"
              .formatted(name, ClusterSettings.CERTIFICATE_DIRECTORY));
    }
    certificates.join(joinResponse);
    return Objects.requireNonNull(joinResponse.cluster());
  }
}
