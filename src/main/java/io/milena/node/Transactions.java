package io.milena.node;

import io.milena.api.LeaderLookup;
import io.milena.api.groups.OffsetCommits;
import io.milena.api.peer.PeerCalls;
import io.milena.api.transactions.AddOffsetsToTxnHandler;
import io.milena.api.transactions.AddPartitionsToTxnHandler;
import io.milena.api.transactions.CoordinatorGate;
import io.milena.api.transactions.DescribeTransactionsHandler;
import io.milena.api.transactions.EndTxnHandler;
import io.milena.api.transactions.InitProducerIdHandler;
import io.milena.api.transactions.ListTransactionsHandler;
import io.milena.api.transactions.MarkerSender;
import io.milena.api.transactions.PartitionMarkers;
import io.milena.api.transactions.ProducerReportApi;
import io.milena.api.transactions.TransactionGate;
import io.milena.api.transactions.TransactionalClients;
import io.milena.api.transactions.TxnOffsetCommitHandler;
import io.milena.api.transactions.WriteTxnMarkersHandler;
import io.milena.common.Clock;
import io.milena.group.actor.GroupCoordinator;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.PrivateApi;
import io.milena.replication.ReplicaDirectory;
import io.milena.transaction.FsyncTopics;
import io.milena.transaction.TransactionConfig;
import io.milena.transaction.TransactionKind;
import io.milena.transaction.actor.ProducerIds;
import io.milena.transaction.actor.TransactionCoordinator;
import java.util.List;

/**
 * The transaction components of a node.
 *
 * @param gate verifies transactional writes to the partitions that this node leads
 * @param handlers the handlers of the transaction APIs
 * @param report the API that reports on producers to other nodes and to tools
 * @param peers sends requests to other nodes; must be closed
 */
record Transactions(
    TransactionCoordinator coordinator,
    TransactionGate gate,
    List<ApiHandler> handlers,
    PrivateApi report,
    PeerCalls peers) {

  private static FsyncTopics fsyncTopics(MetadataService metadata) {
    return new FsyncTopics() {
      @Override
      public boolean contains(String topic) {
        return EffectiveConfigs.isFsyncOnAnyNode(metadata.image(), topic);
      }

      @Override
      public boolean isEmpty() {
        return !EffectiveConfigs.isFsyncConfigured(metadata.image());
      }
    };
  }

  static Transactions of(
      int nodeId,
      TransactionConfig config,
      LeaderLookup lookup,
      ReplicaDirectory replicas,
      MetadataService metadata,
      GroupCoordinator groups,
      ProducerIds producerIds,
      PeerCalls peers,
      Clock clock) {
    PartitionMarkers markers = new PartitionMarkers(lookup, groups, clock);
    MarkerSender sender = new MarkerSender(nodeId, metadata, markers, peers);
    TransactionCoordinator coordinator =
        new TransactionCoordinator(
            nodeId,
            new TransactionKind(config, fsyncTopics(metadata), sender::send),
            replicas,
            metadata,
            clock,
            producerIds);
    CoordinatorGate gate = new CoordinatorGate(nodeId, coordinator, peers);
    OffsetCommits commits = new OffsetCommits(metadata);
    TransactionalClients clients = new TransactionalClients();
    return new Transactions(
        coordinator,
        gate,
        List.of(
            new InitProducerIdHandler(producerIds, coordinator::initProducer, clients),
            new AddPartitionsToTxnHandler(coordinator, metadata),
            new AddOffsetsToTxnHandler(coordinator, groups),
            new TxnOffsetCommitHandler(groups, commits, gate, replicas),
            new EndTxnHandler(coordinator, clients),
            new WriteTxnMarkersHandler(markers),
            new DescribeTransactionsHandler(coordinator),
            new ListTransactionsHandler(coordinator, clock)),
        new ProducerReportApi(coordinator::list, clients, replicas, clock),
        peers);
  }
}
