package io.milena.node;

import io.milena.cluster.MetadataMember;
import io.milena.group.actor.GroupCoordinator;
import io.milena.metadata.command.MetadataService;
import io.milena.node.disks.NodeLogDirectories;
import io.milena.node.joining.Registration;
import io.milena.replication.actor.LocalReplicas;
import io.milena.transaction.actor.ProducerIds;
import io.milena.wire.PrivateClient;
import io.milena.wire.handler.LeaderLookup;
import io.milena.wire.report.NodeReporter;
import io.milena.wire.schema.SchemaRegistry;

/**
 * What stands behind a node's listeners: made, and not yet running.
 *
 * @param nodes asks the other nodes of the cluster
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
    SchemaRegistry schemas,
    NodeReporter reporter,
    PrivateClient nodes) {
  MetadataService metadata() {
    return member.service();
  }
}
