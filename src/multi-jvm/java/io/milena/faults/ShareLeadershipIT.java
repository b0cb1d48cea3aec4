package io.milena.faults;

import static io.milena.faults.FaultExtension.WHOLE_LIST;
import static io.milena.faults.TestJobs.accept;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.faults.FaultCluster.Disks;
import io.milena.node.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

/** Tests share groups with unclean elections and with automatic leader balancing. */
@Tag(WHOLE_LIST)
@Timeout(600)
@Isolated
class ShareLeadershipIT {

  @RegisterExtension static final FaultExtension CLUSTER = new FaultExtension(3, Disks.REAL);

  /** A lock counts as a long job after 3 s, and the nodes report their long jobs every 10 s. */
  private static final Duration LONG_LOCK = Duration.ofSeconds(15);

  @Test
  void newRecordsAtTruncatedOffsetsAreDelivered() throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    TestJobs jobs = new TestJobs(cluster, "unclean");
    cluster.createTopic(
        jobs.topic(),
        1,
        1,
        Map.of("min.insync.replicas", "1", "unclean.leader.election.enable", "true"));
    cluster.assign(jobs.topic(), List.of(1, 2));
    try (var worker = jobs.worker()) {
      jobs.produce("kept");
      assertThat(accept(worker)).containsExactly("kept");
    }
    cluster.awaitInternalTopicsHealed();
    cluster.node(2).terminate();
    try (var worker = jobs.worker()) {
      jobs.produce("truncated");
      assertThat(accept(worker)).containsExactly("truncated");
    }

    cluster.node(1).kill();
    cluster.start(2);
    awaitLeader(jobs.topic(), node -> node == 2);
    assertThat(jobs.produce("new")).isEqualTo(1);

    try (var worker = jobs.worker()) {
      assertThat(accept(worker)).containsExactly("new");
    }
    cluster.start(1);
    cluster.awaitInternalTopicsHealed();
  }

  @Test
  void leadershipReturnsOnlyAfterALongLock() throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    TestJobs jobs = new TestJobs(cluster, "long");
    cluster.createTopic(jobs.topic(), 1, 1, Map.of());
    cluster.createTopic("control", 1, 1, Map.of());
    cluster.assign("control", List.of(1, 3)); // Leadership moves by replica set.
    cluster.node(1).terminate();
    int leader = awaitLeader(jobs.topic(), node -> node != 1);
    jobs.produce("job");
    try (var worker = jobs.worker()) {
      ConsumerRecord<String, String> job = TestJobs.take(worker).getFirst();

      TimeUnit.NANOSECONDS.sleep(LONG_LOCK.toNanos());
      cluster.start(1);
      cluster.awaitHealed(jobs.topic());
      awaitLeader("control", node -> node == 1);

      assertThat(cluster.leader(new TopicPartition(jobs.topic(), 0))).isEqualTo(leader);
      worker.acknowledge(job);
      TestJobs.commit(worker);
    }
    awaitLeader(jobs.topic(), node -> node == 1);
  }

  private static int awaitLeader(String topic, IntPredicate isExpected) {
    return Await.await("the expected leader of " + topic)
        .pollInterval(Duration.ofMillis(200))
        .atMost(Duration.ofMinutes(3))
        .until(() -> CLUSTER.cluster().leader(new TopicPartition(topic, 0)), isExpected::test);
  }
}
