package io.milena.broker.monitor;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.milena.broker.monitor.Finding.Severity;
import io.milena.broker.monitor.Finding.Subject;
import io.milena.common.TaskFailures;
import io.milena.metadata.image.NodeImage;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Explains why nodes are unavailable or at risk of becoming so. */
public final class NodeDiagnosis {

  private static final int FREE_PERCENT_MIN = 10;

  private NodeDiagnosis() {}

  /** Returns the findings for all registered nodes. */
  public static List<Finding> of(ClusterSnapshot snapshot, ChangeTimes times) {
    List<Finding> found = new ArrayList<>();
    for (NodeImage node : snapshot.image().members().values()) {
      int id = node.id();
      NodeReport report = snapshot.reports().get(id);
      if (node.fenced()) {
        found.add(
            finding(
                Severity.WARNING,
                id,
                "is unavailable",
                "It is fenced: stopped, still starting, unreachable from the other nodes, or no"
                    + " longer applying metadata.",
                "Restart it or check its log. If it has been removed permanently, "
                    + (node.isControllerOnly()
                        ? "unregister it."
                        : "reassign its partitions to other nodes."),
                times.byNode().get(id)));
      } else if (report == null && !node.isControllerOnly()) {
        found.add(
            finding(
                Severity.WARNING,
                id,
                "does not respond",
                "It is registered as live, but has not reported its metrics, so they are missing"
                    + " here.",
                "Check that it is running, and that no firewall blocks the other nodes from its"
                    + " ports.",
                null));
      } else if (report != null) {
        report.disks().forEach(disk -> of(id, disk).ifPresent(found::add));
      }
    }
    return found;
  }

  /** Returns the finding for the local node when it has lost contact with the metadata quorum. */
  public static Finding quorumLost(int node) {
    return finding(
        Severity.CRITICAL,
        node,
        "has lost contact with the metadata quorum",
        "It cannot reach a majority of the voters. A partition accepts writes only while all of its"
            + " in-sync replicas keep running. Leaders, topics, configurations, users and ACLs"
            + " cannot change, stopped nodes cannot rejoin, and new idempotent producers may get no"
            + " ID. The information shown here may be stale.",
        "Start the nodes that are down, or repair the network between them.",
        null);
  }

  /**
   * Returns the findings for the failed replicas and tasks that nodes have reported, by node ID.
   */
  public static List<Finding> ofFailures(Map<Integer, List<TaskFailures.Failure>> byNode) {
    List<Finding> found = new ArrayList<>();
    byNode.forEach((node, failures) -> {
      for (TaskFailures.Failure failure : failures) {
        found.add(
            new Finding(
                Severity.WARNING,
                Subject.NODE,
                List.of(node.toString()),
                failure.task() + " has failed on node " + node,
                Finding.sentence("the cause is " + failure.cause()),
                failure.remedy(),
                failure.sinceMs()));
      }
      if (failures.size() >= TaskFailures.LISTED_MAX) {
        found.add(
            finding(
                Severity.WARNING,
                node,
                "may have more failures",
                "Only its %d oldest ones are listed.".formatted(TaskFailures.LISTED_MAX),
                "Resolve these, or see the node's log for the others.",
                null));
      }
    });
    return found;
  }

  /** Appends an object for each failure, as {@code GET /cluster} and the CLI report it. */
  public static void writeFailures(
      Map<Integer, List<TaskFailures.Failure>> byNode, ArrayNode target) {
    byNode.forEach((node, failures) -> {
      for (TaskFailures.Failure failure : failures) {
        target
            .addObject()
            .put("node", node)
            .put("task", failure.task())
            .put("cause", failure.cause())
            .put("remedy", failure.remedy())
            .put("since", Instant.ofEpochMilli(failure.sinceMs()).toString())
            .put("count", failure.count());
      }
    });
  }

  static Optional<Finding> of(int node, NodeReport.Disk disk) {
    if (disk.hasFailed()) {
      return Optional.of(
          finding(
              Severity.CRITICAL,
              node,
              "has an offline log directory",
              "It cannot use %s, and the replicas there are offline.".formatted(disk.path()),
              "If the disk is not mounted, mount it. Otherwise repair or replace it, then restart"
                  + " the node.",
              null));
    }
    if (disk.usableBytes() < disk.totalBytes() / 100 * FREE_PERCENT_MIN) {
      return Optional.of(
          finding(
              Severity.WARNING,
              node,
              "is running out of disk space",
              "Less than %d %% of the volume of %s is free."
                  .formatted(FREE_PERCENT_MIN, disk.path()),
              "Free some space, or lower `retention.ms` or `retention.bytes` of the largest"
                  + " topics.",
              null));
    }
    return Optional.empty();
  }

  private static Finding finding(
      Severity severity,
      int node,
      String title,
      String cause,
      String remedy,
      @Nullable Long sinceMs) {
    return new Finding(
        severity,
        Subject.NODE,
        List.of(Integer.toString(node)),
        "Node " + node + " " + title,
        cause,
        remedy,
        sinceMs);
  }
}
