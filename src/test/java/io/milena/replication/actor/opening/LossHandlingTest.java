package io.milena.replication.actor.opening;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.Clock;
import io.milena.common.files.memory.MemoryDisk;
import io.milena.metadata.placement.LogSummary;
import io.milena.metadata.placement.RepairSource;
import io.milena.replication.actor.TestReplicas;
import io.milena.replication.actor.replica.Damage;
import io.milena.replication.actor.replica.ReplicaLifecycle;
import io.milena.storage.LogFixtures;
import io.milena.storage.PartitionLog;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.recovery.OpenState;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LossHandlingTest {
  private static final TopicPartition PARTITION = new TopicPartition("t", 0);
  private static final LogConfig CONFIG = LogConfig.of(Map.of());

  /** Node 1 has three records of epoch 3, and copies the last two again from node 2. */
  @ParameterizedTest
  @CsvSource({"-1, false", "3, false", "4, true"})
  void quarantinesTheRecordsThatALaterLeaderMayLack(int possibleLossEpoch, boolean isQuarantined) {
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
      log.appendAsLeader(LogFixtures.batch(1, 1, 10), 3, AppendOrigin.CLIENT, 1).run();
    }
    var handle = TestReplicas.handle(PARTITION, new Uuid(5, 5));
    TestReplicas.addOther(handle);
    var repair =
        new ReplicaLifecycle.Repairing(
            new Damage.LostRecords(LogSummary.ofLostLog(), 1, false),
            RepairSource.LEADER,
            possibleLossEpoch);

    assertThat(new LossHandling(handle, repair).settle(opened, StartCheckpoints.NONE)).isNull();

    assertThat(log.logEndOffset()).isEqualTo(1);
    assertThat(disk.list())
        .filteredOn(path -> path.toString().endsWith("-stray"))
        .hasSize(isQuarantined ? 1 : 0);
  }
}
