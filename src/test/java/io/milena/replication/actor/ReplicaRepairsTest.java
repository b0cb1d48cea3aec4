package io.milena.replication.actor;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.Clock;
import io.milena.common.files.memory.MemoryDisk;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.storage.Checkpoint;
import io.milena.storage.LogFixtures;
import io.milena.storage.PartitionLog;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.segment.LogFailedException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReplicaRepairsTest {
  private static final TopicPartition PARTITION = new TopicPartition("t", 0);
  private static final LogConfig CONFIG = LogConfig.of(Map.of());

  /** Node 1 has three records of epoch 3, and copies the last two again from node 2. */
  @ParameterizedTest
  @CsvSource({"-1, -1, false", "3, 3, false", "4, -1, true", "-1, 4, true"})
  void quarantinesTheRecordsThatALaterLeaderMayLack(
      int lossAcceptedEpoch, int unconfirmedEpoch, boolean isQuarantined) {
    var disk = new MemoryDisk();
    PartitionLog.Opened opened =
        PartitionLog.open(
            disk.root().resolve("t-0"),
            PARTITION,
            Uuid.ONE_UUID,
            CONFIG,
            Clock.system(),
            new OpenState(0, 0, false));
    PartitionLog log = opened.log();
    for (int i = 0; i < 3; i++) {
      log.appendAsLeader(LogFixtures.batch(1, 1, 10), 3, AppendOrigin.CLIENT, 1);
    }
    var handle =
        new ReplicaHandle(
            PARTITION, new Uuid(5, 5), 0, () -> Checkpoint.Entry.NONE, Clock.system());
    handle.hasOthers(true);
    List<Integer> none = List.of();
    ReplicaSetImage set =
        new ReplicaSetImage(0, List.of(1, 2), none, none, 2, 4, List.of(2), none, none, 0, false)
            .next()
            .lossAcceptedEpoch(lossAcceptedEpoch)
            .unconfirmedEpoch(unconfirmedEpoch)
            .build();
    var repairs = new ReplicaRepairs(1);
    repairs.onFailure(
        handle, Optional.of(LogFailedException.lostRecords(log.directory(), "a gap", 1)));
    assertThat(repairs.begin(handle, set)).isTrue();

    repairs.settle(handle, opened, StartCheckpoints.NONE);

    assertThat(log.logEndOffset()).isEqualTo(1);
    assertThat(disk.list())
        .filteredOn(path -> path.toString().endsWith("-stray"))
        .hasSize(isQuarantined ? 1 : 0);
  }
}
