package io.milena.simulation;

import io.milena.link.LinkedTopic;
import io.milena.link.MirrorFetch;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.Link;
import io.milena.metadata.image.Mirror;
import io.milena.metadata.image.Mirror.State;
import io.milena.replication.KeyedWorkload;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaRole;
import io.milena.storage.batch.Fillers;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * Makes the topic a mirror of a source that has its own leader epochs, gaps and deletions, until a
 * failover. Every node that considers itself a leader fetches with the real {@link MirrorFetch}.
 * Clients keep trying to produce, so the invariants also check that they are rejected.
 */
final class SimulatedMirror {

  private static final Link LINK = new Link("old", "source", Map.of(), ".*", 1, 0);

  private final ClusterSimulation cluster;
  private final Timeline time;
  private final Map<TopicPartition, List<MemoryRecords>> source = new HashMap<>();
  private int sourceEpoch;
  private long nextValue = Long.MIN_VALUE;
  private boolean failsOver;

  SimulatedMirror(ClusterSimulation cluster) {
    this.cluster = cluster;
    this.time = cluster.time;
  }

  void create(MetadataCommand.NewTopic topic) {
    cluster.quorum.decide(new MetadataCommand.PutLink(LINK));
    time.run(1_000);
    cluster.quorum.decide(
        new MetadataCommand.CreateMirror(
            topic, Mirror.starting(LINK.name(), new Uuid(5, 5), 0, 0)));
    cluster.settings.allPartitions().forEach(partition -> source.put(partition, new ArrayList<>()));
    time.after(1_000, () -> time.every(100, this::step));
    time.after(10_000 + time.random.nextInt(40_000), () -> failsOver = true);
  }

  /** Returns whether a partition lacks records that it must still copy. */
  boolean lags(TopicPartition partition, long logEndOffset) {
    return source.containsKey(partition)
        && topic().state().fetches()
        && logEndOffset != end(partition);
  }

  private LinkedTopic topic() {
    return LinkedTopic.of(cluster.quorum.image(), LINK.name()).getFirst();
  }

  private void step() {
    TopicPartition partition = time.anyOf(cluster.settings.allPartitions());
    if (topic().state().fetches() && time.chance(300)) {
      write(partition);
    }
    // After a loss, the operator's remedies need a writable topic.
    if (topic().state() != State.PROMOTED
        && (cluster.checker.hasLoss() || (failsOver && time.chance(100)))) {
      enter(topic().state() == State.FAILING_OVER ? State.PROMOTED : State.FAILING_OVER);
    }
    SimulatedBroker.Incarnation node = time.anyOf(cluster.nodes).serving();
    Replica replica = node == null ? null : node.replica(partition);
    if (replica != null
        && replica.view().role() == ReplicaRole.LEADER
        && node.metadata.image().topics().mirror(partition.topic()).state().fetches()) {
      fetch(node, replica);
    }
  }

  private void enter(State state) {
    cluster.quorum.decide(
        new MetadataCommand.ChangeMirrors(
            List.of(topic().changeTo(topic().mirror().in(state))), -1));
  }

  private long end(TopicPartition partition) {
    List<MemoryRecords> log = source.get(partition);
    return log.isEmpty() ? 0 : log.getLast().firstBatch().nextOffset();
  }

  /** Kafka reports the high watermark from before its read, during which a batch may commit. */
  private long reportedHighWatermark(TopicPartition partition) {
    List<MemoryRecords> log = source.get(partition);
    return log.size() % 4 == 1 ? log.getLast().firstBatch().baseOffset() : end(partition);
  }

  private void write(TopicPartition partition) {
    sourceEpoch += time.chance(60) ? 1 + time.random.nextInt(60) : 0;
    if (sourceEpoch % 2 == 1) {
      // A source that mirrors other topics from this cluster adopts its epoch.
      sourceEpoch =
          Math.max(sourceEpoch, cluster.setOf(cluster.quorum.image(), partition).leaderEpoch());
    }
    long end = end(partition);
    long offset = end + (time.chance(150) ? 1 + time.random.nextInt(5) : 0);
    MemoryRecords batch =
        KeyedWorkload.nextBatch(
            time.random,
            offset,
            sourceEpoch,
            ByteBuffer.allocate(8).putLong(nextValue++).array(),
            ByteBuffer.allocate(8).putLong(nextValue++).array());
    source.get(partition).add(batch);
    History history = cluster.checker.history(partition);
    Fillers.of(end, offset, end == 0 ? 0 : sourceEpoch).forEach(history::onSent);
    history.onSent(batch);
  }

  private void fetch(SimulatedBroker.Incarnation node, Replica replica) {
    TopicPartition partition = replica.partition();
    MirrorFetch fetch = MirrorFetch.next(replica.view(), 0);
    ByteBuffer bytes = ByteBuffer.allocate(2_000);
    source.get(partition).stream()
        .filter(batch -> batch.firstBatch().nextOffset() > fetch.offset())
        .limit(1 + time.random.nextInt(8))
        .forEach(batch -> bytes.put(batch.buffer()));
    // The deletions that the mirror rejects take place in the source instead.
    PartitionData response =
        new PartitionData()
            .setHighWatermark(reportedHighWatermark(partition))
            .setLogStartOffset(cluster.checker.history(partition).deletedTo)
            .setRecords(MemoryRecords.readableRecords(bytes.flip()));

    node.process.after(
        time.random.nextInt(time.chance(50) ? 3_000 : 20),
        () -> {
          switch (fetch.onResponse(response, false)) {
            case MirrorFetch.Append append -> {
              var _ = replica.appendMirrored(append.append());
            }
            case MirrorFetch.RaiseEpoch(int epoch) -> {
              var _ =
                  node.metadata.submit(
                      new MetadataCommand.RaiseLeaderEpoch(
                          cluster.setOf(node.metadata.image(), partition).id(), epoch));
            }
            case MirrorFetch.Stop(String reason) -> {
              if (!cluster.checker.hasLoss()) {
                time.violate("the mirror of %s stops: %s", partition, reason);
              }
            }
          }
        });
  }
}
