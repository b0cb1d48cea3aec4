package io.milena.monitor;

import io.milena.metadata.image.NodeImage;
import io.milena.monitor.Finding.About;
import io.milena.monitor.Finding.Severity;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Why nodes do not serve, or soon will not. */
public final class NodeDiagnosis {

  private static final int FREE_PERCENT_MIN = 10;

  private NodeDiagnosis() {}

  /** Of all that are registered. */
  public static List<Finding> of(Survey survey, ChangeTimes times) {
    List<Finding> found = new ArrayList<>();
    for (NodeImage node : survey.image().nodes().values()) {
      int id = node.id();
      NodeReport report = survey.reports().get(id);
      if (node.fenced()) {
        found.add(
            finding(
                Severity.WARNING,
                id,
                "does not serve",
                "It is fenced: stopped, cut off from the others, or still starting.",
                "Start it again, or see its log; if it is gone for good, move its partitions to"
                    + " other nodes.",
                times.byNode().get(id)));
      } else if (report == null) {
        found.add(
            finding(
                Severity.WARNING,
                id,
                "does not answer",
                "It counts as serving, but has not told its figures, which are missing here.",
                "See whether it runs and can be reached, and what its log says.",
                null));
      } else {
        report.disks().forEach(disk -> of(id, disk).ifPresent(found::add));
      }
    }
    return found;
  }

  /** Of the node that is asked, when it has no word of the metadata group. */
  public static Finding cutOff(int node) {
    return finding(
        Severity.CRITICAL,
        node,
        "has lost the metadata group",
        "It reaches no majority of the voters: leaders and topics cannot change, and what it shows"
            + " may be out of date.",
        "Start the nodes that are down, or mend the network between them.",
        null);
  }

  private static Optional<Finding> of(int node, NodeReport.Disk disk) {
    if (disk.hasFailed()) {
      return Optional.of(
          finding(
              Severity.CRITICAL,
              node,
              "has lost a disk",
              "It cannot use %s, and the replicas there are offline.".formatted(disk.path()),
              "Mend or replace the disk, then restart the node.",
              null));
    }
    if (disk.usableBytes() < disk.totalBytes() / 100 * FREE_PERCENT_MIN) {
      return Optional.of(
          finding(
              Severity.WARNING,
              node,
              "is running out of disk",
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
        About.NODE,
        List.of(Integer.toString(node)),
        "Node " + node + " " + title,
        cause,
        remedy,
        sinceMs);
  }
}
