package io.milena.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.actor.MetadataQuorumSettings;
import io.milena.storage.ForgedLogs;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;

/**
 * The directories of a stopped cluster, from which each round of {@link DamageMatrixIT} starts.
 * Node 2 stopped first and lacks the newest records and metadata. Node 3 stopped next and has
 * everything. Node 1, which founded the cluster and leads all partitions, stopped last.
 */
final class DamageFixture {

  static final int DAMAGED = 1;
  static final int LAGGING = 2;
  static final int COMPLETE = 3;

  private static final int PADDING_BYTES = 30_000;

  /** How node 1 has stopped, and how the cluster starts. */
  enum Situation {
    /**
     * Node 1 has shut down, and starts with node 2. Elections hardly wait for node 3, so node 1
     * leads and serves clients unless it detects the damage itself.
     */
    LAST("500 ms"),
    /**
     * Node 1 was killed, and starts with node 2. Only node 3 can show that a log ends too early.
     */
    KILLED("30 s"),
    /** Node 1 has shut down, and all nodes start together. */
    TOGETHER("30 s");

    private final String absentReplicaWait;

    Situation(String absentReplicaWait) {
      this.absentReplicaWait = absentReplicaWait;
    }

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private final FaultCluster cluster;
  private final Path directory;
  private final DamageData data;

  private DamageFixture(FaultCluster cluster, Path directory, DamageData data) {
    this.cluster = cluster;
    this.directory = directory;
    this.data = data;
  }

  /** Applies the settings that a node needs from its first start on. */
  static void configure(NodeProcess node) {
    node.setting("offsets.topic.num.partitions=" + DamageData.PARTITIONS);
    node.setting("transaction.state.log.num.partitions=" + DamageData.PARTITIONS);
    node.setting("log.cleaner.backoff.ms=500");
    node.setting("milena.metadata.voter-timeout=500 ms");
  }

  /** Fills a new cluster, stops it, and copies its directories into an empty directory. */
  static DamageFixture prepare(FaultCluster cluster, Path directory) throws Exception {
    var fixture = new DamageFixture(cluster, directory, new DamageData(cluster));
    fixture.runUntilBackup();
    fixture.runUntilStop();
    return fixture;
  }

  private void runUntilBackup() throws Exception {
    data.createTopics();
    lead(List.of(COMPLETE, DAMAGED, LAGGING));
    data.write(5);
    lead(List.of(DAMAGED, LAGGING, COMPLETE));
    data.write(4);
    compactMetadata();
    storeSnapshot();
    stop(DAMAGED);
    Damage.replace(directory.resolve("backup"), cluster.node(DAMAGED).data());
  }

  private void runUntilStop() throws Exception {
    cluster.start(DAMAGED);
    lead(List.of(DAMAGED, LAGGING, COMPLETE));
    data.write(4);
    storeSnapshot();
    cluster.await(this::isCompacted, "compaction on node 1");
    stop(LAGGING);
    data.changeMetadata();
    data.write(4);
    copyWhileRunning(directory.resolve("recent"));
    data.write(1);
    data.recordAnswers();
    stop(COMPLETE);
    copyWhileRunning(stopped(Situation.KILLED));
    stop(DAMAGED);
    for (int id : cluster.ids()) {
      Damage.replace(stopped(id), cluster.node(id).data());
    }
  }

  private void lead(List<Integer> replicas) throws Exception {
    for (String topic : data.topics()) {
      cluster.awaitHealed(topic);
      cluster.assignAndElect(topic, replicas);
    }
  }

  private void stop(int id) throws InterruptedException {
    assertThat(cluster.node(id).terminate()).isIn(0, 143);
  }

  private void copyWhileRunning(Path copy) throws Exception {
    NodeProcess node = cluster.node(DAMAGED);
    Damage.copyWhilePaused(node, node.data(), copy);
  }

  /** Writes so many bytes of metadata that Raft replaces its log by a snapshot. */
  private void compactMetadata() throws Exception {
    String padding = "0".repeat(PADDING_BYTES);
    for (int i = 0; i <= MetadataQuorumSettings.DEFAULT_SNAPSHOT_BYTES / PADDING_BYTES; i++) {
      changeUnusedSetting(padding + i);
    }
  }

  /** Changes the metadata until the journal of node 1 has stored another snapshot file. */
  private void storeSnapshot() throws Exception {
    List<Path> before = snapshots();
    for (int i = 0; before.containsAll(snapshots()); i++) {
      assertThat(i).as("metadata changes without a snapshot").isLessThan(2000);
      changeUnusedSetting(Integer.toString(i));
    }
  }

  private void changeUnusedSetting(String digits) throws Exception {
    cluster.configure(
        ConfigResource.Type.TOPIC,
        DamageData.PLAIN,
        Map.of("leader.replication.throttled.replicas", digits + ":9"));
  }

  private List<Path> snapshots() throws IOException {
    try {
      return Damage.listing(cluster.node(DAMAGED).data().resolve("metadata")).stream()
          .filter(file -> file.toString().endsWith(".snapshot"))
          .toList();
    } catch (UncheckedIOException _) {
      return List.of(); // The node has renamed a file during the listing.
    }
  }

  private boolean isCompacted() throws IOException {
    for (TopicPartition partition : data.partitions()) {
      if (partition.topic().equals(DamageData.COMPACTED)
          && ForgedLogs.manifest(cluster.replica(DAMAGED, partition).directory())
                  .compaction()
                  .cleanOffset()
              == 0) {
        return false;
      }
    }
    return true;
  }

  /** Restores the directories of all nodes, which must be down. */
  void restore(Situation situation) throws IOException {
    for (int id : cluster.ids()) {
      NodeProcess node = cluster.node(id);
      Damage.replace(node.data(), id == DAMAGED ? stopped(situation) : stopped(id));
      node.setting("milena.election.absent-replica-wait=" + situation.absentReplicaWait);
    }
  }

  /** Returns the undamaged data directory of node 1. */
  Path stopped(Situation situation) {
    return situation == Situation.KILLED ? directory.resolve("killed") : stopped(DAMAGED);
  }

  private Path stopped(int id) {
    return directory.resolve("node-" + id);
  }

  /**
   * Returns where a file of node 1 was in its previous run, and shortly before it stopped. The
   * latter provides older copies of the files that are newer than the backup.
   */
  List<Path> olderCopies(Path path) {
    return List.of(
        directory.resolve("backup").resolve(path), directory.resolve("recent").resolve(path));
  }

  /** Returns the replica that node 3 had when it stopped. */
  ReplicaFiles original(TopicPartition partition) {
    return new ReplicaFiles(stopped(COMPLETE), partition);
  }

  DamageData data() {
    return data;
  }
}
