package io.milena.broker.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.DirectMetadata;
import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.ReplicaState;
import io.milena.metadata.image.TestReplicaSets;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class ReplicaSetEventsTest {

  private static final int PARTITIONS = 4;

  private final DirectMetadata cluster = DirectMetadata.withNodes(1);
  private final Uuid topicId = cluster.topic("t", PARTITIONS, 1);

  ReplicaSetEventsTest() {
    cluster.startNode(2);
    cluster.startNode(3);
  }

  private static ReplicaSetImage set(int leader, List<Integer> isr, List<Integer> elr) {
    return TestReplicaSets.of(0, List.of(1, 2, 3), leader, 0, isr)
        .states(it -> elr.contains(it.nodeId()) ? ReplicaState.ELIGIBLE : it.state())
        .build();
  }

  private static MetadataImage with(MetadataImage image, ReplicaSetImage set) {
    return MetadataReplay.replay(image, new MetadataRecord.ReplicaSetChanged(set));
  }

  /** Returns the events that node 1 sees when the set of all partitions changes. */
  private ReplicaSetEvents events(ReplicaSetImage from, ReplicaSetImage to) {
    return ReplicaSetEvents.between(
        with(cluster.image(), from),
        with(cluster.image(), to),
        new MetadataDelta(Set.of(topicId), Set.of(0), Set.of(), Set.of()),
        1);
  }

  @Test
  void theLeaderCountsIsrChangesOncePerPartition() {
    ReplicaSetImage full = set(1, List.of(1, 2, 3), List.of());
    ReplicaSetImage shrunk = set(1, List.of(1, 2), List.of());

    assertThat(events(full, shrunk)).isEqualTo(new ReplicaSetEvents(PARTITIONS, 0, 0));
    assertThat(events(shrunk, full)).isEqualTo(new ReplicaSetEvents(0, PARTITIONS, 0));
    assertThat(events(full, set(2, List.of(2, 3), List.of()))).isEqualTo(ReplicaSetEvents.NONE);
  }

  @Test
  void onlyAnElectionThatAcceptsALossIsUnclean() {
    ReplicaSetImage leaderless = set(ReplicaSetImage.NO_LEADER, List.of(), List.of(2));

    assertThat(
            events(
                    leaderless,
                    set(3, List.of(3), List.of())
                        .next()
                        .leaderEpoch(1)
                        .lossAcceptedEpoch(1)
                        .build())
                .uncleanElections())
        .isEqualTo(PARTITIONS);
    assertThat(
            events(leaderless, set(3, List.of(3), List.of()).next().leaderEpoch(1).build())
                .uncleanElections())
        .isZero();
  }

  @Test
  void aReplicaThatCatchesUpAndReplacesALiveLeaderIsClean() {
    assertThat(
            events(set(2, List.of(2), List.of()), set(3, List.of(3), List.of())).uncleanElections())
        .isZero();
  }
}
