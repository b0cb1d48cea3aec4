package io.milena.node;

import io.milena.api.LeaderLookup;
import io.milena.api.records.FetchSessions;
import io.milena.api.share.ExpiredMembers;
import io.milena.api.share.state.ShareStateClient;
import io.milena.api.telemetry.ClientMetrics;
import io.milena.cluster.MetadataMember;
import io.milena.group.actor.GroupCoordinator;
import io.milena.metadata.command.MetadataService;
import io.milena.monitor.report.NodeReporter;
import io.milena.network.peer.PrivateClient;
import io.milena.node.disks.NodeLogDirectories;
import io.milena.node.joining.Registration;
import io.milena.replication.actor.LocalReplicas;
import io.milena.schema.store.SchemaRegistry;
import io.milena.transaction.actor.ProducerIds;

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
