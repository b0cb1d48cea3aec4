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
 * A scenario in which a group coordinator fails while the group consumes under load. Other nodes
 * lead the consumed partitions, so that any gap is caused by the coordinator.
 */
final class GroupCase {

  /** Injects a fault into the coordinator and returns when it is running again. */
  interface Fault {
    void hit(int coordinator, FaultCase load) throws Exception;
  }

  private GroupCase() {}

  /**
   * Injects the fault. Then verifies that every member has kept its identity, that no committed
   * offset ever decreased, and that the group has processed all acknowledged records.
   *
   * @param name the name of the fault in the report
   * @param clients the settings of the producer and the consumers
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
          cluster.assignAndElect(load.topic(), replicas);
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
