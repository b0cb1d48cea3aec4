package io.milena.http;

import io.milena.cluster.LoadInfo;
import io.milena.common.Clock;
import io.milena.http.transport.HttpQuotas;
import io.milena.metadata.command.MetadataService;
import io.milena.replication.ReplicaDirectory;
import io.milena.security.Authorizer;
import io.milena.wire.PrivateClient;
import io.milena.wire.WireMetrics;
import io.milena.wire.handler.ApiHandler;
import io.milena.wire.handler.NodeIdentity;
import io.milena.wire.login.RequestLogins;
import io.milena.wire.report.NodeReporter;
import io.milena.wire.schema.SchemaStore;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What the HTTP port needs of the node that it is a port of. What clients ask for goes to the same
 * handlers that serve the Kafka listeners, so that there is one path to a log and one set of rules.
 *
 * @param listener name of the Kafka listener whose addresses clients are told, as they have not
 *     come by any
 * @param apis every Kafka API that the node serves
 * @param authorizer says what clients may do
 * @param quotas says how much
 * @param logins who may log in; null where nobody is asked who they are
 * @param isLoginRequired whether one has to; otherwise who does not is ANONYMOUS
 * @param advertised HOST:PORT by which clients reach this very node; empty where it is not
 *     configured, and the address that a client came by has to do
 * @param readiness how far the start has come
 * @param wire counters of the Kafka listeners
 * @param load how the load lies on the nodes
 * @param schemas the schema registry, which is read from the first call on
 * @param reporter what this node and the others tell people who watch them
 * @param nodes asks the others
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
    @Nullable RequestLogins logins,
    boolean isLoginRequired,
    Optional<String> advertised,
    Supplier<Readiness> readiness,
    Supplier<WireMetrics.Snapshot> wire,
    Supplier<LoadInfo> load,
    Supplier<SchemaStore> schemas,
    NodeReporter reporter,
    PrivateClient nodes,
    Clock clock) {

  /**
   * @param ready whether the Kafka listeners serve
   * @param openedLogs partition logs that have been opened, recovered if need be
   * @param allLogs partition logs there are
   */
  public record Readiness(boolean ready, int openedLogs, int allLogs) {}
}
