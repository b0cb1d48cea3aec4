package io.milena.node;

import akka.actor.typed.ActorSystem;
import io.milena.broker.nodes.ClusterInfoApi;
import io.milena.broker.nodes.JoinApi;
import io.milena.broker.security.ClusterCredentials;
import io.milena.broker.security.TokenHandlers;
import io.milena.common.Clock;
import io.milena.metadata.command.MetadataService;
import io.milena.network.handler.PrivateApi;
import io.milena.network.sasl.Credentials;
import io.milena.network.settings.AccessControl;
import io.milena.node.certificates.AdminCredentials;
import io.milena.node.certificates.CaRotation;
import io.milena.node.certificates.ClientProperties;
import io.milena.node.certificates.ExternalCertificates;
import io.milena.node.certificates.NodeCertificates;
import io.milena.node.certificates.RotationState.Step;
import io.milena.node.certificates.SecuredCredentials;
import io.milena.node.certificates.SecuritySetup;
import io.milena.node.settings.KafkaListener;
import io.milena.node.settings.ListenerSettings;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.NodeSettings;
import io.milena.node.settings.component.AuthorizerSettings;
import io.milena.security.AclAuthorizer;
import io.milena.security.Authorizer;
import io.milena.security.ClusterSecret;
import io.milena.security.PluginAuthorizer;
import io.milena.security.TokenSecret;
import io.milena.security.quota.QuotaManager;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.kafka.common.Endpoint;

/**
 * The authentication and authorization components of a node, which its Kafka listeners and its HTTP
 * listener share.
 *
 * @param credentials the credentials for authenticating users
 * @param tokens the settings of delegation tokens, which include join tokens
 */
record NodeAccess(AccessControl guard, Credentials credentials, TokenHandlers.Settings tokens) {
  /** How often certificate files are checked for changes. */
  private static final Duration CERTIFICATE_INTERVAL = Duration.ofSeconds(10);

  /**
   * How often a secured node checks whether its own certificates need renewal, which is due months
   * before they expire.
   */
  private static final Duration RENEWAL_INTERVAL = Duration.ofDays(1);

  /**
   * Creates the components, which then follow the users, ACLs and quotas in the metadata.
   *
   * @param values the node's effective static configuration
   * @param isRegistered whether the node has registered, so that its metadata is current
   */
  static NodeAccess of(
      NodeConfig config,
      Map<String, String> values,
      Authorizer authorizer,
      ClusterSecret secret,
      MetadataService metadata,
      BooleanSupplier isRegistered,
      Clock clock) {
    TokenHandlers.Settings tokens =
        AuthorizerSettings.tokens(
            values,
            config.isSecured()
                ? current(
                    config,
                    new NodeCertificates(config.dataDirectory())
                        .derive(secret.derive("delegation tokens")))
                : () -> "");
    Optional<String> adminPassword = Optional.empty();
    if (protectsNewKey(config)) {
      tokens =
          new TokenHandlers.Settings(
              new TokenSecret(""), tokens.lifetimeMsMax(), tokens.expiryMs());
      adminPassword = Optional.of(ClientProperties.password(config.dataDirectory()));
    }
    Credentials stored = new ClusterCredentials(metadata, tokens.secret(), clock);
    if (config.isSecured()) {
      String initial = ClientProperties.password(config.dataDirectory());
      stored = new AdminCredentials(stored, initial, current(config, initial));
    }
    QuotaManager quotas = NodeSettings.quotas(values);
    metadata.subscribe(quotas);
    if (authorizer instanceof AclAuthorizer acls) {
      metadata.subscribe(acls);
    }
    return new NodeAccess(
        new AccessControl(authorizer, secret, config.security().ofNodes(), quotas),
        config.isSecured() ? new SecuredCredentials(stored, isRegistered, adminPassword) : stored,
        tokens);
  }

  /** Returns the version of a secret from the CA's key that no removed node can compute. */
  private static Supplier<String> current(NodeConfig config, String initial) {
    String authorityId = new NodeCertificates(config.dataDirectory()).authorityId();
    return () -> config.security().revocations().versions(authorityId, initial).getFirst();
  }

  /**
   * Returns whether the node has a new CA key while the metadata may contain changes by someone who
   * has the old one. The node then disables tokens, because a join token yields the new key.
   */
  private static boolean protectsNewKey(NodeConfig config) {
    return CaRotation.of(config.dataDirectory()).isAt(Step.SWITCH, Step.RETIRE);
  }

  /** Starts a custom authorizer, and waits until it is ready. */
  void startAuthorizer(String clusterId, int nodeId, ListenerSettings listeners) {
    if (guard.authorizer() instanceof PluginAuthorizer plugin) {
      plugin.start(
          clusterId,
          nodeId,
          listeners.all().stream().map(NodeAccess::endpoint).toList(),
          endpoint(listeners.betweenNodes()));
    }
  }

  private static Endpoint endpoint(KafkaListener listener) {
    return new Endpoint(
        listener.name(), listener.protocol(), listener.bind().host(), listener.bind().port());
  }

  /**
   * Returns the APIs that a joining node calls. They give it the cluster secret, unless the secret
   * is set in the configuration.
   */
  List<PrivateApi> joinApis(NodeConfig config, MetadataService metadata, Clock clock, Executor io) {
    String secret = config.cluster().secret().isPresent() ? "" : guard.secret().text();
    PrivateApi info = new ClusterInfoApi(metadata, protectsNewKey(config) ? "" : secret);
    if (!config.isSecured()) {
      return List.of(info);
    }
    NodeCertificates certificates = new NodeCertificates(config.dataDirectory());
    String authorityId = certificates.authorityId();
    return List.of(
        info,
        new JoinApi(
            metadata,
            tokens.secret(),
            certificates.joinSecret(),
            () -> config.security().revocations().hasLeaked(authorityId),
            clock,
            cluster ->
                certificates.admit(cluster.withSecret(secret), config.security().revocations()),
            io));
  }

  /**
   * Schedules the reloading of changed certificate files, and the renewal of certificates that a
   * secured node has issued.
   */
  static void watchCertificates(NodeConfig config, ActorSystem<Void> system, Executor io) {
    Optional<ExternalCertificates> external = ExternalCertificates.of(config);
    if (config.security().hasCertificates()) {
      Runnable reload =
          () -> {
            external.ifPresent(ExternalCertificates::refresh);
            config.security().renew();
          };
      repeat(system, CERTIFICATE_INTERVAL, () -> io.execute(reload));
    }
    if (config.isSecured() && external.isEmpty()) {
      repeat(system, RENEWAL_INTERVAL, () -> io.execute(() -> SecuritySetup.renew(config)));
    }
  }

  private static void repeat(ActorSystem<Void> system, Duration interval, Runnable task) {
    var _ =
        system
            .scheduler()
            .scheduleWithFixedDelay(interval, interval, task, system.executionContext());
  }
}
