package io.milena.network;

import io.milena.common.Principals;
import io.milena.network.handler.ConnectionContext.TimerTask;
import io.milena.network.handler.MalformedFrameException;
import io.milena.network.handler.PrivateApi;
import io.milena.network.peer.NodeAuthentication;
import io.milena.network.sasl.AuthenticationSession;
import io.milena.network.sasl.ClientEndpoint;
import io.milena.network.sasl.ListenerAuthenticator;
import io.milena.network.settings.ListenerSecurity;
import io.milena.network.transport.ClientCertificate;
import io.milena.network.transport.TlsContext;
import io.milena.network.transport.TlsFailure;
import io.milena.network.transport.TlsHandshake;
import io.milena.network.transport.TlsTransport;
import io.milena.network.transport.Transport;
import io.milena.security.Authorizer;
import io.milena.security.NodeTrust;
import io.milena.security.PrincipalPlugin;
import java.io.EOFException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.util.Optional;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;

/**
 * Establishes who is on the other side of a {@link Connection}: by a TLS certificate, by SASL, or
 * by a node's proof of membership. It is confined to the connection's event loop.
 */
final class ConnectionIdentity {
  /** The authentication timeout, which equals Kafka's default request timeout. */
  private static final long AUTHENTICATION_MS_MAX = 30_000;

  /**
   * The TLS handshake timeout. A handshake takes milliseconds, or seconds if thousands arrive at
   * once.
   */
  static final long HANDSHAKE_MS_MAX = 30_000;

  /**
   * The delay before closing after a failed TLS handshake. Closing with unread data resets the
   * connection, which could discard the alert before the client reads it.
   */
  private static final long CLOSE_DELAY_MS = 100;

  private final Connection connection;
  private final NetworkLoop loop;
  private final InetSocketAddress peer;
  private final ListenerSecurity security;
  private final Transport transport;

  /**
   * The principal from SASL or the client certificate, or the one on whose behalf a node forwards
   * requests.
   */
  private KafkaPrincipal principal = KafkaPrincipal.ANONYMOUS;

  /**
   * The client's address. It is the peer's, unless a node is forwarding another client's requests.
   */
  private InetSocketAddress client;

  /** Decides the principal's permissions. */
  private Authorizer authorizer;

  /** Whether the peer is a node of this cluster. */
  private boolean isNode;

  /** Whether the peer has acted as a node of a secured cluster, for itself or for a client. */
  private boolean hasProvedNode;

  /** The tenant for which this connection counts, or null if it does not count. */
  private @Nullable String countedTenant;

  /** The SASL session, or null if the listener does not use SASL. */
  private final @Nullable AuthenticationSession sasl;

  /** Closes the connection if it does not authenticate in time. Null once it has. */
  private @Nullable TimerTask authenticationTimeout;

  /** The certificate that the peer has presented, unless it has since proved to be a node. */
  private @Nullable ClientCertificate certificate;

  /** Whether the TLS handshake is in progress. */
  private boolean handshaking;

  /** Whether the first request is still to come. Used only on listeners without SASL. */
  private boolean awaitsFirstRequest = true;

  /** Whether the previous {@link #closeIfRevoked} found the credential revoked. */
  private boolean wasRevoked;

  ConnectionIdentity(Connection connection, Transport transport) {
    this.connection = connection;
    this.loop = connection.loop;
    this.peer = connection.peer;
    this.security = connection.listener.security();
    this.transport = transport;
    this.client = peer;
    this.authorizer = loop.guard.authorizer().forListener(connection.listener.listenerName());
    ListenerAuthenticator authenticator = security.authenticator();
    if (authenticator == null) {
      this.sasl = null;
    } else {
      this.sasl = authenticator.begin(this::endpoint);
      this.authenticationTimeout =
          loop.schedule(AUTHENTICATION_MS_MAX, this::onAuthenticationTimeout);
    }
  }

  KafkaPrincipal principal() {
    return principal;
  }

  InetSocketAddress client() {
    return client;
  }

  Authorizer authorizer() {
    return authorizer;
  }

  boolean isNode() {
    return isNode;
  }

  @Nullable AuthenticationSession sasl() {
    return sasl;
  }

  boolean isHandshaking() {
    return handshaking;
  }

  /** Returns whether SASL authentication or re-authentication has yet to complete. */
  boolean isAuthenticating() {
    return sasl != null && !sasl.isDone();
  }

  /** Starts the TLS handshake, which may also authenticate the peer. */
  void handshake(TlsTransport tls, SelectionKey key) {
    handshaking = true;
    Optional.ofNullable(loop.guard.nodes()).ifPresent(tls::expectNodes);
    TimerTask tooLate =
        loop.schedule(
            HANDSHAKE_MS_MAX,
            () -> {
              if (!connection.isClosed()) {
                connection.reject(
                    "no complete TLS handshake within %d ms".formatted(HANDSHAKE_MS_MAX));
              }
            });
    TlsHandshake.begin(
        tls,
        key,
        loop,
        loop.handshakes,
        failure -> {
          tooLate.cancel();
          if (failure == null) {
            handshaking = false;
            if (sasl == null && security.principals() == null) {
              principal = tls.principal(peer.getAddress());
            }
            certificate = tls.clientCertificate();
            if (certificate != null) {
              if (certificate.isWithdrawn(loop.clock.wallClockMs())) {
                connection.abort(ClientCertificate.WITHDRAWN);
                return;
              }
              loop.watchRevocations();
            }
            connection.updateInterest();
          } else if (failure instanceof EOFException && failure.getMessage() == null) {
            // The peer sent nothing, as a port probe does.
            connection.close();
          } else {
            loop.metrics.malformed.increment();
            loop.countFailedAuthentication(connection);
            connection.warn(TlsFailure.ofClient(failure));
            key.interestOps(0);
            loop.schedule(CLOSE_DELAY_MS, connection::close);
          }
        });
  }

  /**
   * Checks whether the peer may send a request now, and closes the connection if not.
   *
   * @param frame the request, whose position is not changed
   */
  boolean admits(ByteBuffer frame) {
    boolean hasApiKey = frame.remaining() >= Short.BYTES;
    if (sasl != null) {
      String reason = hasApiKey ? sasl.rejectionReason(frame.getShort(frame.position())) : null;
      if (reason != null) {
        if (sasl.isDone()) {
          loop.countExpiredSession(connection);
        }
        connection.closeWithWarning(reason);
      }
      return reason == null;
    }
    if (!awaitsFirstRequest) {
      return true;
    }
    awaitsFirstRequest = false;
    loop.markAuthenticated(connection);
    boolean isNodeProof = hasApiKey && frame.getShort(frame.position()) == PrivateApi.NODE_PROOF;
    return isNodeProof || (buildPrincipal() && countConnection());
  }

  /** Counts the connection for its tenant, or closes it and returns false. Nodes do not count. */
  private boolean countConnection() {
    if (countedTenant != null) {
      return true;
    }
    String tenant = Principals.tenant(principal.getName(), peer.getAddress());
    if (!loop.tenantConnections.tryAcquire(tenant, 1)) {
      loop.metrics.connectionsRejected.increment();
      connection.closeWithWarning(
          loop.tenantConnections.rejection(tenant)
              + "; close unused clients, or increase max.connections or the open file limit");
      return false;
    }
    countedTenant = tenant;
    return true;
  }

  private ClientEndpoint endpoint() {
    return new ClientEndpoint(
        peer.getAddress(),
        transport instanceof TlsTransport tls ? Optional.of(tls.session()) : Optional.empty());
  }

  /** Applies a custom principal builder; returns false if it rejected the connection. */
  private boolean buildPrincipal() {
    PrincipalPlugin principals = security.principals();
    try {
      if (principals != null) {
        principal = principals.build(peer.getAddress(), endpoint().session());
      }
      return true;
    } catch (KafkaException rejected) {
      loop.countFailedAuthentication(connection);
      connection.closeWithWarning(
          "principal.builder.class rejected the client: " + rejected.getMessage());
      return false;
    }
  }

  /**
   * Verifies a node's proof of membership, and assumes the identity of that node or of the client
   * whose requests it forwards.
   */
  void onNodeProof(short version, ByteBuffer body) throws MalformedFrameException {
    if (loop.guard.nodes() != null
        && !(transport instanceof TlsTransport tls && tls.isWithNode())) {
      throw new MalformedFrameException(
          "the peer claims to be a node of this cluster, but presented no certificate from the"
              + " cluster's CA. Was it started without --secure?");
    }
    if (loop.guard.nodes() != null) {
      hasProvedNode = true;
      loop.watchRevocations();
      if (isRemovedNode()) {
        throw new MalformedFrameException("the peer claims to be a node, but " + NodeTrust.REVOKED);
      }
    }
    NodeAuthentication proof = NodeAuthentication.read(version, body, loop.guard.secret());
    NodeAuthentication.Client forwardedClient = proof.client();
    isNode = forwardedClient == null;
    certificate = null; // Replication must not stop because a renewal is overdue.
    connection.throttle.exempt();
    try {
      principal =
          forwardedClient == null
              ? KafkaPrincipal.ANONYMOUS
              : loop.guard
                  .authorizer()
                  .deserialize(forwardedClient.principal(), forwardedClient.serialized());
    } catch (KafkaException unreadable) {
      throw new MalformedFrameException(
          "principal.builder.class cannot deserialize a forwarded principal: "
              + unreadable.getMessage());
    }
    client =
        forwardedClient == null
            ? peer
            : new InetSocketAddress(forwardedClient.address(), peer.getPort());
    authorizer = forwardedClient == null ? Authorizer.NONE : loop.guard.authorizer();
    if (sasl != null) {
      sasl.authenticateAsNode();
      onAuthenticated();
    }
  }

  /** Rejects an inter-node request that the peer has no permission to send. */
  void authorize(PrivateApi api) throws MalformedFrameException {
    if (!isAllowed(api)) {
      throw new MalformedFrameException(
          api.name()
              + switch (api.accessLevel()) {
                case NODE -> " is only for nodes that have authenticated with the cluster secret";
                case CLIENT ->
                    " requires the Describe permission on the cluster, which "
                        + principal
                        + " lacks";
                case JOINING_NODE ->
                    " is for joining nodes and requires the ClusterAction permission, which "
                        + principal
                        + " lacks";
                case USER, UNAUTHENTICATED ->
                    throw new IllegalStateException("This API is open to every caller");
              });
    }
  }

  private boolean isAllowed(PrivateApi api) {
    return isNode
        || switch (api.accessLevel()) {
          case NODE -> false;
          case CLIENT -> may(AclOperation.DESCRIBE);
          // The response contains the cluster secret, which grants every permission.
          case JOINING_NODE -> may(AclOperation.CLUSTER_ACTION);
          case USER, UNAUTHENTICATED -> true;
        };
  }

  private boolean may(AclOperation operation) {
    return authorizer.allows(
        principal, client.getAddress(), operation, ResourceType.CLUSTER, Resource.CLUSTER_NAME);
  }

  /**
   * Returns whether a request is part of SASL authentication. These are served during startup for
   * other nodes; clients send other requests first, and so wait.
   */
  boolean isSaslRequest(short apiId) {
    return sasl != null
        && (apiId == ApiKeys.SASL_HANDSHAKE.id || apiId == ApiKeys.SASL_AUTHENTICATE.id);
  }

  /**
   * Returns why the connection must be closed instead of sending a response, or null. A starting
   * node may not have loaded its users yet, and a client retries after a disconnect but not after
   * an authentication error.
   */
  @Nullable String failureDuringStartup() {
    return sasl != null && !loop.isServing() ? sasl.failure() : null;
  }

  /** Applies the result of an authentication step, if the request was one. */
  void onResponded(InFlightRequest<?> request) {
    if (sasl == null || connection.isClosed() || !isAuthenticationStep(request)) {
      return;
    }
    String failure = sasl.failure();
    KafkaPrincipal user = sasl.principal();
    if (failure != null) {
      loop.countFailedAuthentication(connection);
      if (user != null) {
        loop.countFailedReauthentication(connection);
      }
      connection.closeWithWarning(failure);
    } else if (user != null) {
      principal = user;
      loop.watchRevocations();
      if (countConnection()) {
        onAuthenticated();
      }
    }
  }

  /**
   * Closes the connection if this call and the previous one find its credential revoked. The delay
   * lets a client that has changed its own password receive the response.
   */
  void closeIfRevoked() {
    String reason = revocationReason();
    if (reason != null && wasRevoked) {
      connection.abort(reason);
    }
    wasRevoked = reason != null;
  }

  private @Nullable String revocationReason() {
    if (isRemovedNode()) {
      return NodeTrust.REVOKED;
    }
    if (certificate != null && certificate.isWithdrawn(loop.clock.wallClockMs())) {
      return ClientCertificate.WITHDRAWN;
    }
    return sasl == null ? null : sasl.revocationReason();
  }

  private boolean isRemovedNode() {
    TlsContext nodes = loop.guard.nodes();
    return hasProvedNode
        && nodes != null
        && transport instanceof TlsTransport tls
        && !nodes.admits(tls.session());
  }

  private boolean isAuthenticationStep(InFlightRequest<?> request) {
    return request instanceof TokenRequest
        || (request instanceof Request kafka && isSaslRequest(kafka.header.apiKey().id));
  }

  private void onAuthenticated() {
    if (authenticationTimeout != null) {
      authenticationTimeout.cancel();
      authenticationTimeout = null;
      connection.onAuthenticated();
    }
  }

  private void onAuthenticationTimeout() {
    if (loop.isServing()) {
      connection.closeWithWarning(
          "the client did not authenticate within %d ms".formatted(AUTHENTICATION_MS_MAX));
    } else {
      connection.close();
    }
  }

  void connectionClosed() {
    if (countedTenant != null) {
      loop.tenantConnections.release(countedTenant, 1);
    }
    if (authenticationTimeout != null) {
      authenticationTimeout.cancel();
    }
  }
}
