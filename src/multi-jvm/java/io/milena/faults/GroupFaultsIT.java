package io.milena.faults;

import static io.milena.faults.FaultExtension.WHOLE_LIST;

import io.milena.faults.FaultCluster.Disks;
import io.milena.faults.JobWorker.Protocol;
import java.time.Duration;
import java.util.Locale;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests share groups and consumer groups (KIP-848) while workers and nodes are killed and paused.
 * Every node fails in turn, which includes the partitions' leader, the group coordinator and the
 * share state coordinators.
 */
@Tag(WHOLE_LIST)
@Timeout(600)
@Isolated
class GroupFaultsIT {

  @RegisterExtension static final FaultExtension CLUSTER = FaultExtension.secured(3, Disks.REAL);

  /** Injects faults and returns when all processes are running again. */
  private interface Fault {
    void hit(FaultCluster cluster, JobCase jobs) throws Exception;
  }

  private static void run(Protocol protocol, String fault, Fault faults) throws Exception {
    String name = protocol.name().toLowerCase(Locale.ROOT) + " group: " + fault;
    try (JobCase jobs = new JobCase(name, CLUSTER.cluster())) {
      jobs.start(protocol);
      faults.hit(CLUSTER.cluster(), jobs);
      jobs.finish();
    }
  }

  @ParameterizedTest
  @EnumSource
  void workersKilledAndPaused(Protocol protocol) throws Exception {
    run(
        protocol,
        "kill -9 and SIGSTOP of workers",
        (_, jobs) -> {
          for (int i = 0; i < 2; i++) {
            jobs.worker(i).killAndStart();
            jobs.awaitEveryWorker();
            jobs.worker(i + 1).pauseDuring(jobs::awaitProgress);
            jobs.awaitEveryWorker();
          }
        });
  }

  @ParameterizedTest
  @EnumSource
  void nodesKilled(Protocol protocol) throws Exception {
    run(
        protocol,
        "kill -9 of each node",
        (cluster, jobs) -> {
          for (int node = 1; node <= cluster.size(); node++) {
            cluster.node(node).kill();
            jobs.awaitProgress();
            cluster.start(node);
            awaitHealed(cluster, jobs);
          }
        });
  }

  @ParameterizedTest
  @EnumSource
  void nodesPaused(Protocol protocol) throws Exception {
    run(
        protocol,
        "SIGSTOP of each node for 12 s",
        (cluster, jobs) -> {
          for (int node = 1; node <= cluster.size(); node++) {
            cluster.pause(node, Duration.ofSeconds(12)); // Longer than the session timeout.
            jobs.awaitProgress();
            awaitHealed(cluster, jobs);
          }
        });
  }

  private static void awaitHealed(FaultCluster cluster, JobCase jobs) throws Exception {
    cluster.awaitHealed(jobs.topic());
    cluster.awaitInternalTopicsHealed();
  }
}
