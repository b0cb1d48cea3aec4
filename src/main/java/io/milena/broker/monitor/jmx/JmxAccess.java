package io.milena.broker.monitor.jmx;

import io.milena.common.Clock;
import io.milena.common.Durations;
import io.milena.network.PeerLog;
import io.milena.network.sasl.ClientEndpoint;
import io.milena.network.sasl.RequestAuthenticator;
import io.milena.network.sasl.Revocation;
import io.milena.security.Authorizer;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.rmi.server.RemoteServer;
import java.rmi.server.ServerNotActiveException;
import java.security.Principal;
import java.util.Optional;
import java.util.Set;
import javax.management.remote.JMXAuthenticator;
import javax.security.auth.Subject;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates JMX clients with the passwords of the cluster's users, and requires the Describe
 * permission on the cluster, as {@code /metrics} does. This class is thread-safe.
 *
 * @param users verifies passwords; null if authentication is disabled
 * @param isAuthenticationRequired whether credentials are required; otherwise clients without them
 *     are ANONYMOUS
 * @param log reports rejected clients
 * @param onFailure called whenever credentials are rejected
 */
public record JmxAccess(
    @Nullable RequestAuthenticator users,
    boolean isAuthenticationRequired,
    Authorizer authorizer,
    PeerLog log,
    Runnable onFailure,
    Clock clock)
    implements JMXAuthenticator {

  private record Client(KafkaPrincipal user, InetAddress address, Revocation revocation)
      implements Principal {
    @Override
    public String getName() {
      return user.toString();
    }
  }

  @Override
  public Subject authenticate(@Nullable Object credentials) {
    InetAddress address = clientAddress();
    Client client = identify(credentials, address);
    authorize(client);
    return new Subject(true, Set.of(client), Set.of(), Set.of());
  }

  private Client identify(@Nullable Object credentials, InetAddress address) {
    if (users != null && credentials instanceof String[] pair && pair.length == 2) {
      return verify(users, pair[0], pair[1], address);
    }
    if (isAuthenticationRequired) {
      throw new SecurityException(
          "Authentication is required: specify the name and password of a user of the cluster");
    }
    return new Client(KafkaPrincipal.ANONYMOUS, address, Revocation.NEVER);
  }

  private Client verify(
      RequestAuthenticator known, String user, String password, InetAddress address) {
    RequestAuthenticator.Verdict verdict =
        known
            .byPassword(new ClientEndpoint(address, Optional.empty()), user, password)
            .toCompletableFuture()
            .join();
    KafkaPrincipal principal = verdict.principal();
    if (principal != null) {
      return new Client(principal, address, verdict.revocation());
    }
    onFailure.run();
    String host = address.getHostAddress();
    log.warn(host, "Rejected JMX client at %s: %s".formatted(host, verdict.failureReason()));
    // The delay slows down password guessing.
    clock.sleep(Durations.ofMillis(known.failureDelayMs()));
    throw new SecurityException("Invalid credentials");
  }

  /**
   * Checks the current call again, so that removing an ACL or changing a password also affects open
   * connections. The connector's own calls have no subject.
   */
  void authorizeCall() {
    Subject subject = Subject.current();
    if (subject != null) {
      subject.getPrincipals(Client.class).forEach(this::authorize);
    }
  }

  private void authorize(Client client) {
    if (client.revocation().isRevoked()) {
      throw new SecurityException(
          "The password of %s has been changed or deleted".formatted(client.user()));
    }
    if (!authorizer.allows(
        client.user(),
        client.address(),
        AclOperation.DESCRIBE,
        ResourceType.CLUSTER,
        Resource.CLUSTER_NAME)) {
      throw new SecurityException(client.user() + " lacks the Describe permission on the cluster");
    }
  }

  private static InetAddress clientAddress() {
    try {
      return InetAddress.getByName(RemoteServer.getClientHost());
    } catch (ServerNotActiveException | UnknownHostException unknown) {
      throw new SecurityException("The address of the client is unknown", unknown);
    }
  }
}
