package io.milena.node;

import io.milena.broker.LeaderLookup;
import io.milena.broker.group.actor.GroupCoordinator;
import io.milena.broker.monitor.report.NodeReporter;
import io.milena.broker.records.FetchSessions;
import io.milena.broker.telemetry.ClientMetrics;
import io.milena.broker.transaction.actor.ProducerIds;
import io.milena.cluster.MetadataMember;
import io.milena.metadata.command.MetadataService;
import io.milena.network.peer.PrivateClient;
import io.milena.node.disks.NodeLogDirectories;
import io.milena.node.joining.Registration;
import io.milena.replication.actor.LocalReplicas;
import io.milena.schema.store.SchemaRegistry;
import io.milena.share.api.ExpiredMembers;
import io.milena.share.state.api.ShareStateClient;

/**
 * The services behind a node's listeners, which have been created but not started.
 *
 * @param nodes the client for inter-node requests
 */
record Services(
    MetadataMember member,
    Registration registration,
    LocalReplicas replicas,
    NodeLogDirectories directories,
    Replication replication,
    LeaderLookup lookup,
    GroupCoordinator groups,
    ProducerIds producerIds,
    Transactions transactions,
    ShareStateClient shareState,
    ExpiredMembers expiredMembers,
    SchemaRegistry schemas,
    FetchSessions fetchSessions,
    ClientMetrics clientMetrics,
    NodeReporter reporter,
    PrivateClient nodes) {
  MetadataService metadata() {
    return member.service();
  }
}
