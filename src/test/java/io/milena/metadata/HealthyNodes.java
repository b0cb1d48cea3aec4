package io.milena.metadata;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.Completeness;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.placement.LogComparison;
import io.milena.metadata.placement.LogSummary;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Simulates the nodes in tests of the metadata rules. All their logs are valid and equal. */
public final class HealthyNodes {

  private static final LogSummary LOG =
      new LogSummary(0, 0, List.of(), LogSummary.Position.NONE, LogSummary.Condition.VALID);

  private HealthyNodes() {}

  /**
   * Returns a command that a live node would now send, after verifying its logs for a reassignment
   * or after comparing logs for an election that has waited long enough.
   */
  public static Optional<MetadataCommand<?>> nextCommand(MetadataImage image) {

    for (ReplicaSetImage set : image.replicaSets().values()) {
      if (set.leader() != ReplicaSetImage.NO_LEADER && set.removingReplicas().isEmpty()) {
        continue;
      }
      List<Integer> usable =
          set.replicas().stream()
              .filter(node -> image.canLead(node) && !set.offline().contains(node))
              .toList();
      for (int node : usable) {
        if (!set.removingReplicas().isEmpty()
            && set.targetReplicas().contains(node)
            && !set.verifiedReplicas().contains(node)) {
          return Optional.of(
              new MetadataCommand.ReportVerified(
                  node, image.nodes().get(node).nodeEpoch(), set.id()));
        }
      }
      var logs = usable.stream().collect(Collectors.toMap(node -> node, _ -> LOG));
      if (set.leader() == ReplicaSetImage.NO_LEADER
          && LogComparison.decide(
                  set,
                  new LogComparison.Responses(
                      logs, Set.copyOf(set.offline()), Set.copyOf(usable), true))
              instanceof
              LogComparison.Elected(List<Integer> candidates, Completeness completeness)) {
        var winner =
            new MetadataCommand.ElectComparedLeaders.Winner(
                candidates.getFirst(), completeness, List.of());
        return Optional.of(
            new MetadataCommand.ElectComparedLeaders(
                set.id(), set.partitionEpoch(), List.of(winner)));
      }
    }
    return Optional.empty();
  }
}
