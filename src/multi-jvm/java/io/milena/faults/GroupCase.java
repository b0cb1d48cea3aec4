package io.milena.faults;

import static io.milena.faults.FaultCase.PACE;
import static io.milena.faults.FaultCase.PARTITIONS;
import static io.milena.faults.GroupReaders.MEMBERS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.MemberDescription;

/**
 * A fault of the node that coordinates a consumer group, while the group reads under load. Other
 * nodes lead what it reads, so that a gap is the coordinator's.
 */
final class GroupCase {

  /** What happens to the coordinator, until it is back. */
  interface Fault {
    void hit(int coordinator, FaultCase load) throws Exception;
  }

  private GroupCase() {}

  /**
   * Lets the fault happen. Afterwards every member is there as the one that it was, no committed
   * offset was ever lower than before, and the group has processed all that was acknowledged.
   *
   * @param name the fault, in the words of the report
   * @param clients settings of producer and consumers
   */
  static void run(String name, FaultCluster cluster, Map<String, String> clients, Fault fault)
      throws Exception {
    int leader = 1;
    try (FaultCase load = FaultCase.begin(name, cluster, leader, PACE, clients)) {
      String group = "group-of-" + load.topic();
      try (GroupReaders readers =
              new GroupReaders(cluster.access(), group, load.topic(), PARTITIONS, clients);
          CommittedOffsetsProbe probe = new CommittedOffsetsProbe(cluster.admin(), group)) {
        int coordinator = cluster.stableGroup(group, MEMBERS).coordinator().id();
        if (coordinator == leader) {
          List<Integer> replicas = new ArrayList<>(cluster.others(coordinator));
          replicas.add(coordinator);
          cluster.assign(load.topic(), replicas);
          cluster.electPreferred(load.topic());
        }
        readers.awaitProgress();
        Set<String> before = memberIds(cluster, group);
        readers.measureGaps();
        load.load().measureGaps();

        fault.hit(coordinator, load);
        readers.awaitProgress();
        load.finish();
        List<String> violations = new ArrayList<>(readers.violations(load.load()));
        violations.addAll(probe.violations());
        assertThat(violations).as(name).isEmpty();
        assertThat(memberIds(cluster, group)).as("members after " + name).isEqualTo(before);
        FaultReport.add(name + ": commits of the group", readers.longestGap(), load.load());
      }
    }
  }

  private static Set<String> memberIds(FaultCluster cluster, String group) throws Exception {
    return cluster.stableGroup(group, MEMBERS).members().stream()
        .map(MemberDescription::consumerId)
        .collect(Collectors.toSet());
  }
}
