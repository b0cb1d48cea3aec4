package io.milena.faults;

import static io.milena.faults.FaultCase.PACE;
import static io.milena.faults.FaultCase.SEGMENTS;
import static io.milena.faults.FaultExtension.WHOLE_LIST;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.SmallDisk;
import io.milena.faults.FaultCluster.Disks;
import io.milena.node.Await;
import io.milena.storage.check.LogCheck;
import io.milena.storage.check.LogCondition.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a three-node cluster under load in which one node has a full disk or corrupt files. */
@Timeout(900)
@Tag(WHOLE_LIST)
@Isolated
class CorruptionFaultsIT {

  private static final int FULL_SECONDS = 5;

  @RegisterExtension static final FaultExtension CLUSTER = new FaultExtension(3, Disks.SMALL);

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void diskFull(boolean ofLeader) throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    int leader = cluster.otherThan(List.of(cluster.metadataLeader()));
    int victim = ofLeader ? leader : otherThan(leader);
    SmallDisk disk = CLUSTER.assumeSmallDisk(victim);
    String name = "disk of %s full for %d s".formatted(words(ofLeader), FULL_SECONDS);
    try (FaultCase faults = FaultCase.begin(name, cluster, leader)) {
      disk.fill();
      TimeUnit.SECONDS.sleep(FULL_SECONDS);
      // While the disk is full, the other nodes continue without this one.
      faults.awaitProgress();
      disk.free();
      faults.finish();
    }
  }

  /** After a kill, unflushed data is validated at startup and repaired where it is corrupt. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aBitFlipsInTheActiveSegment(boolean ofLeader) throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    int leader = cluster.otherThan(List.of(cluster.metadataLeader()));
    int victim = ofLeader ? leader : otherThan(leader);
    String name = "a bit flipped in the active segment of %s".formatted(words(ofLeader));
    try (FaultCase faults = FaultCase.begin(name, cluster, leader, PACE, Map.of())) {
      cluster.node(victim).kill();
      ReplicaFiles files = cluster.replica(victim, faults.partition(0));
      ReplicaFiles.corrupt(files.segments().getLast());
      faults.awaitProgress();
      cluster.start(victim);
      faults.finish();
    }
  }

  /**
   * Sealed segments are not read at startup, so the corruption is repaired when a consumer reaches
   * it.
   */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aBitFlipsInASealedSegment(boolean ofLeader) throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    int leader = cluster.otherThan(List.of(cluster.metadataLeader()));
    int victim = ofLeader ? leader : otherThan(leader);
    String name = "a bit flipped in a sealed segment of %s".formatted(words(ofLeader));
    try (FaultCase faults = FaultCase.begin(name, cluster, leader, SEGMENTS, Map.of())) {
      ReplicaFiles files = cluster.replica(victim, faults.partition(0));
      Await.until(() -> files.sealedSegments().size() > 1, "a segment is sealed");
      assertThat(cluster.node(victim).terminate()).isIn(0, 143);
      ReplicaFiles.corrupt(files.sealedSegments().getFirst());
      assertThat(LogCheck.check(files.directory()).has(Kind.CORRUPT)).isTrue();
      faults.awaitProgress();
      cluster.start(victim);
      cluster.awaitHealed(faults.topic());
      List<Integer> replicas = new ArrayList<>(cluster.others(victim));
      replicas.addFirst(victim);
      cluster.assignAndElect(faults.topic(), replicas);
      faults.readAgain();
      faults.finish();
    }
  }

  private static String words(boolean ofLeader) {
    return ofLeader ? "a leader" : "a follower";
  }

  private static int otherThan(int leader) throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    return cluster.otherThan(List.of(leader, cluster.metadataLeader()));
  }
}
