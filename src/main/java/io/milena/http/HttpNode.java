package io.milena.http;

import io.milena.broker.NodeIdentity;
import io.milena.broker.monitor.metrics.BrokerMetrics;
import io.milena.broker.monitor.report.NodeReporter;
import io.milena.broker.telemetry.ClientMetrics;
import io.milena.cluster.LoadInfo;
import io.milena.common.Clock;
import io.milena.common.budget.NodeMemory;
import io.milena.http.transport.HttpQuotas;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.raft.RaftStatus;
import io.milena.network.handler.ApiHandler;
import io.milena.network.peer.PrivateClient;
import io.milena.network.sasl.RequestAuthenticator;
import io.milena.replication.ReplicaDirectory;
import io.milena.schema.store.SchemaStore;
import io.milena.security.Authorizer;
import io.milena.security.ClusterSecret;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The node services that the HTTP port uses. HTTP requests go to the same handlers as those of the
 * Kafka listeners, so there is one path to a log and one set of rules.
 *
 * @param listener the Kafka listener whose addresses are returned to HTTP clients
 * @param apis the handlers of all Kafka APIs that the node serves
 * @param authorizer authorizes the operations of clients
 * @param quotas the client quotas
 * @param authenticator verifies credentials; null if authentication is disabled
 * @param isAuthenticationRequired whether authentication is required; otherwise clients without
 *     credentials are ANONYMOUS
 * @param advertised the HOST:PORT at which clients reach this specific node; empty if it is not
 *     configured, in which case the address of the request is used
 * @param readiness the startup progress
 * @param broker the figures that are also reported through JMX
 * @param clientMetrics the metrics that clients have pushed
 * @param load the load of each node
 * @param quorum queries the metadata leader for its status
 * @param schemas the schema registry, which is loaded on first use
 * @param reporter provides the monitoring reports of this node and the others
 * @param nodes the client for the inter-node APIs
 * @param secret the source of keys that all nodes share
 */
public record HttpNode(
    String clusterId,
    NodeIdentity identity,
    String listener,
    MetadataService metadata,
    ReplicaDirectory replicas,
    List<ApiHandler> apis,
    Authorizer authorizer,
    HttpQuotas quotas,
    @Nullable RequestAuthenticator authenticator,
    boolean isAuthenticationRequired,
    Optional<String> advertised,
    Supplier<Readiness> readiness,
    BrokerMetrics broker,
    ClientMetrics clientMetrics,
    Supplier<LoadInfo> load,
    Supplier<CompletionStage<RaftStatus>> quorum,
    Supplier<SchemaStore> schemas,
    NodeReporter reporter,
    PrivateClient nodes,
    NodeMemory memory,
    Clock clock,
    ClusterSecret secret) {

  /** Lists a client as a reader of a topic, with the stored size of the records that it got. */
  public void countRead(Client client, String topic, int bytes) {
    reporter
        .traffic()
        .readByClient(
            topic,
            HttpQuotas.CLIENT_ID,
            client.principal().getName(),
            client.clientAddress().getAddress(),
            bytes);
  }

  /**
   * The startup progress.
   *
   * @param ready whether the Kafka listeners are serving
   * @param openedLogs the number of partition logs that have been opened and, if necessary,
   *     recovered
   * @param allLogs the total number of partition logs
   */
  public record Readiness(boolean ready, int openedLogs, int allLogs) {}
}
