package io.milena.tier.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.broker.DirectMetadata;
import io.milena.broker.transaction.actor.CommitPause;
import io.milena.network.ManualClock;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaDirectory;
import io.milena.tier.backup.CutParticipant.Phase;
import io.milena.tier.backup.CutParticipant.Request;
import io.milena.tier.upload.Uploads;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** Tests a node that has a transaction coordinator and no replica to upload. */
class CutParticipantTest implements CutParticipant.CoordinatorState, ReplicaDirectory {

  private int coordinatorEpoch;

  /** Another node has been the coordinator in between, and may have committed a transaction. */
  @Test
  void changeOfTheCoordinatorInvalidatesACut() {
    var metadata = DirectMetadata.withNodes(1);
    var clock = new ManualClock();
    var participant =
        new CutParticipant(
            null, metadata, this, new CommitPause(clock), this, Runnable::run, clock);
    int generation = metadata.image().tier().state().generation();
    participant.handle(new Request(7, generation, Phase.PREPARE)).join();
    participant.handle(new Request(7, generation, Phase.PAUSE)).join();

    coordinatorEpoch += 2;

    assertThatThrownBy(participant.handle(new Request(7, generation, Phase.FINISH))::join)
        .hasMessageContaining("a transaction was committed");
  }

  @Test
  void commitThatWaitsForAnUnavailablePartitionStopsBlockingCuts() {
    var clock = new ManualClock();
    var pause = new CommitPause(clock);
    pause.writeMarkers(CompletableFuture::new);
    assertThat(pause.commits()).isEmpty();

    clock.advanceMs(CommitPause.STUCK_MS);
    var metadata = DirectMetadata.withNodes(1);
    var uploads = new Uploads(null, null, metadata, this, null, null, 4, Runnable::run, clock);
    var participant =
        new CutParticipant(uploads, metadata, this, pause, this, Runnable::run, clock);
    participant.handle(new Request(7, 0, Phase.PREPARE)).join();
    participant.handle(new Request(7, 0, Phase.PAUSE)).join();

    assertThat(participant.handle(new Request(7, 0, Phase.FINISH)).join().hasStuckCommit())
        .isTrue();
  }

  @Override
  public Map<Integer, Integer> loadedEpochs() {
    return Map.of(0, coordinatorEpoch);
  }

  @Override
  public LongStream commitTimesMs() {
    return LongStream.empty();
  }

  @Override
  public Replica find(TopicPartition partition) {
    return null;
  }

  @Override
  public List<Replica> all() {
    return List.of();
  }
}
