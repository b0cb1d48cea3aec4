package io.milena.security;

import io.milena.common.Clock;
import io.milena.common.threads.Threads;
import io.milena.metadata.config.DeadLetterTopics;
import java.net.InetAddress;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.apache.kafka.common.ClusterResource;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.server.authorizer.AclCreateResult;
import org.apache.kafka.server.authorizer.AclDeleteResult;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizationResult;
import org.apache.kafka.server.authorizer.AuthorizerServerInfo;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delegates decisions and ACL storage to a custom {@code authorizer.class.name} (KIP-504). As in
 * Kafka, the plugin is called on the thread that serves the request. If it fails, access is denied.
 */
public final class PluginAuthorizer implements Authorizer {

  /** The name of the setting. */
  public static final String CONFIG = "authorizer.class.name";

  private static final Logger LOG = LoggerFactory.getLogger(PluginAuthorizer.class);

  /** Authorizers of this type wait for Kafka's controller to load their ACLs. */
  private static final String NEEDS_KAFKA_CONTROLLER =
      "org.apache.kafka.metadata.authorizer.ClusterMetadataAuthorizer";

  private static final long START_TIMEOUT_S = 60;
  private static final long FAILURE_LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  private record Shared(
      org.apache.kafka.server.authorizer.Authorizer plugin,
      ServerPlugins plugins,
      Map<String, SecurityProtocol> protocols,
      @Nullable PrincipalPlugin principals,
      Clock clock,
      AuthorizationFailureLog failureLog,
      AtomicLong nextFailureLogNanos) {}

  private record ServerInfo(
      ClusterResource clusterResource,
      int brokerId,
      Collection<Endpoint> endpoints,
      Endpoint interBrokerEndpoint,
      Collection<String> earlyStartListeners)
      implements AuthorizerServerInfo {}

  private final Shared shared;
  private final String listener;
  private final @Nullable RequestHeader header;

  private PluginAuthorizer(Shared shared, String listener, @Nullable RequestHeader header) {
    this.shared = shared;
    this.listener = listener;
    this.header = header;
  }

  /**
   * Creates and configures the plugin.
   *
   * @param settings the node's static configuration
   * @param protocols the security protocol of each listener
   * @param clientListener the listener that HTTP requests are attributed to, on this node and on
   *     the nodes that they are forwarded to
   * @throws ConfigException if the plugin cannot be used
   */
  public static PluginAuthorizer create(
      Map<String, String> settings,
      Map<String, SecurityProtocol> protocols,
      String clientListener,
      ServerPlugins plugins,
      Clock clock) {
    var plugin =
        plugins.create(
            CONFIG,
            settings.getOrDefault(CONFIG, ""),
            org.apache.kafka.server.authorizer.Authorizer.class,
            created -> {
              if (extendsKafkaAuthorizer(created.getClass())) {
                throw new ConfigException(
                    "authorizers that store ACLs in Kafka's metadata log are not supported");
              }
              created.configure(settings);
            });
    return new PluginAuthorizer(
        new Shared(
            plugin,
            plugins,
            protocols,
            PrincipalPlugin.of(clientListener, settings, plugins),
            clock,
            new AuthorizationFailureLog(clock),
            new AtomicLong(clock.monotonicNanos())),
        clientListener,
        null);
  }

  private static boolean extendsKafkaAuthorizer(@Nullable Class<?> type) {
    return type != null
        && (type.getName().equals(NEEDS_KAFKA_CONTROLLER)
            || extendsKafkaAuthorizer(type.getSuperclass())
            || Stream.of(type.getInterfaces()).anyMatch(PluginAuthorizer::extendsKafkaAuthorizer));
  }

  /**
   * Starts the plugin and waits until it is ready for every listener.
   *
   * @throws ConfigException if it fails, or is not ready within a minute
   */
  public void start(String clusterId, int nodeId, List<Endpoint> endpoints, Endpoint interBroker) {
    ServerInfo server =
        new ServerInfo(new ClusterResource(clusterId), nodeId, endpoints, interBroker, List.of());
    try {
      var _ =
          shared.plugins.call(() ->
              CompletableFuture.allOf(
                      shared.plugin.start(server).values().stream()
                          .map(CompletionStage::toCompletableFuture)
                          .toArray(CompletableFuture<?>[]::new))
                  .get(START_TIMEOUT_S, TimeUnit.SECONDS));
    } catch (KafkaException failure) {
      throw shared.plugins.failure(CONFIG, className(), failure);
    }
  }

  @Override
  public Authorizer forListener(String name) {
    return new PluginAuthorizer(shared, name, header);
  }

  @Override
  public Authorizer forRequest(RequestHeader request) {
    return new PluginAuthorizer(shared, listener, request);
  }

  @Override
  public byte[] serialize(KafkaPrincipal principal) {
    return shared.principals == null
            || UserWithGroups.withoutGroups(principal).getClass() == KafkaPrincipal.class
        ? new byte[0]
        : shared.principals.serialize(principal);
  }

  @Override
  public KafkaPrincipal deserialize(KafkaPrincipal name, byte[] serialized) {
    return shared.principals == null || serialized.length == 0
        ? name
        : shared.principals.deserialize(serialized);
  }

  @Override
  public boolean allows(
      KafkaPrincipal principal,
      InetAddress host,
      AclOperation operation,
      ResourceType type,
      String name) {
    String authorized = DeadLetterTopics.authorizedAs(type, name);
    Action action =
        new Action(
            operation, new ResourcePattern(type, authorized, PatternType.LITERAL), 1, true, true);
    return isAllowed(() ->
        shared.plugin.authorize(context(principal, host, operation), List.of(action)).getFirst());
  }

  @Override
  public boolean allowsAny(
      KafkaPrincipal principal, InetAddress host, AclOperation operation, ResourceType type) {
    return isAllowed(() ->
        shared.plugin.authorizeByResourceType(
            context(principal, host, operation), operation, type));
  }

  @Override
  public Decision explain(
      KafkaPrincipal principal,
      InetAddress host,
      AclOperation operation,
      ResourceType type,
      String name) {
    return new Decision.ByPlugin(allows(principal, host, operation, type, name), className());
  }

  @Override
  public void logDenied(
      KafkaPrincipal principal,
      InetAddress host,
      AclOperation operation,
      ResourceType type,
      String name) {
    shared.failureLog.logDenied(
        principal, host, operation, type, name, new Decision.ByPlugin(false, className()));
  }

  /** Returns the plugin's ACLs that match a filter. Does not block. */
  public CompletionStage<List<AclBinding>> acls(AclBindingFilter filter) {
    return async(
        () -> StreamSupport.stream(shared.plugin.acls(filter).spliterator(), false).toList());
  }

  /** Creates ACLs in the plugin, and returns one result for each. Does not block. */
  public CompletionStage<List<AclCreateResult>> createAcls(
      KafkaPrincipal principal, InetAddress host, List<AclBinding> acls) {
    return async(
        () -> join(shared.plugin.createAcls(context(principal, host, AclOperation.ALTER), acls)));
  }

  /** Deletes ACLs in the plugin, and returns one result for each filter. Does not block. */
  public CompletionStage<List<AclDeleteResult>> deleteAcls(
      KafkaPrincipal principal, InetAddress host, List<AclBindingFilter> filters) {
    return async(() ->
        join(shared.plugin.deleteAcls(context(principal, host, AclOperation.ALTER), filters)));
  }

  private <T> CompletionStage<T> async(Callable<T> code) {
    return CompletableFuture.supplyAsync(
        () -> shared.plugins.call(code), Threads.perTask("authorizer"));
  }

  private static <T> List<T> join(List<? extends CompletionStage<T>> results) {
    return results.stream().map(result -> result.toCompletableFuture().join()).toList();
  }

  private boolean isAllowed(Callable<AuthorizationResult> decision) {
    try {
      return shared.plugins.call(decision) == AuthorizationResult.ALLOWED;
    } catch (KafkaException failure) {
      long nowNanos = shared.clock.monotonicNanos();
      long dueNanos = shared.nextFailureLogNanos.get();
      if (nowNanos - dueNanos >= 0
          && shared.nextFailureLogNanos.compareAndSet(
              dueNanos, nowNanos + FAILURE_LOG_INTERVAL_NANOS)) {
        LOG.error("Authorizer {} failed, so access was denied", className(), failure);
      }
      return false;
    }
  }

  private PluginRequestContext context(
      KafkaPrincipal principal, InetAddress host, AclOperation operation) {
    RequestHeader request = header != null ? header : closestRequest(operation);
    return new PluginRequestContext(
        listener,
        shared.protocols.getOrDefault(listener, SecurityProtocol.PLAINTEXT),
        UserWithGroups.withoutGroups(principal),
        host,
        request);
  }

  /**
   * Returns a substitute header, because plugins expect a Kafka request even when an HTTP endpoint
   * or an inter-node API is authorized.
   */
  private static RequestHeader closestRequest(AclOperation operation) {
    ApiKeys api =
        switch (operation) {
          case READ -> ApiKeys.FETCH;
          case WRITE -> ApiKeys.PRODUCE;
          default -> ApiKeys.METADATA;
        };
    return new RequestHeader(api, api.latestVersion(), "", 0);
  }

  private String className() {
    return shared.plugin.getClass().getName();
  }
}
