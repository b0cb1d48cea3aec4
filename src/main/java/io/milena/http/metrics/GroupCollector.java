package io.milena.http.metrics;

import io.milena.broker.group.GroupStatus;
import io.milena.http.HttpNode;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Collects the types, states, epochs and rebalances of the groups that this node coordinates. */
record GroupCollector(HttpNode node) implements MultiCollector {

  @Override
  public MetricSnapshots collect() {
    List<GroupStatus> all = node.reporter().groups();
    Samples states = new Samples("milena_groups", "Groups coordinated here, by type and state");
    all.stream()
        .collect(
            Collectors.groupingBy(
                group ->
                    Labels.of(
                        "type",
                        group.type().protocolName(),
                        "state",
                        group.state().protocolName().toLowerCase(Locale.ROOT)),
                Collectors.counting()))
        .forEach((labels, count) -> states.add(count.longValue(), labels));
    Samples members = new Samples("milena_group_members", "Members of a group");
    Samples epochs =
        new Samples(
            "milena_group_epoch",
            "Epoch of a group that is not classic. It increases with every rebalance");
    Samples revocations =
        new Samples(
            "milena_group_pending_revocations",
            "Partitions that members must give up and still own");
    Samples rebalances =
        new Samples(
            "milena_group_last_rebalance_timestamp_seconds",
            "Start of the latest rebalance of a group on this coordinator");
    all.stream()
        .sorted(Comparator.comparing(GroupStatus::groupId))
        .limit(GroupLags.GROUPS_MAX)
        .forEach(group -> {
          Labels labels = Labels.of("group", group.groupId(), "type", group.type().protocolName());
          members.add(group.members().size(), labels);
          if (group.epoch() >= 0) {
            epochs.add(group.epoch(), labels);
            revocations.add(
                group.members().stream().mapToLong(each -> each.pendingRevocation().size()).sum(),
                labels);
          }
          if (!group.rebalances().isEmpty()) {
            rebalances.add(group.rebalances().getFirst().atMs() / 1000.0, labels);
          }
        });
    return MetricSnapshots.of(
        states.gauge(), members.gauge(), epochs.gauge(), revocations.gauge(), rebalances.gauge());
  }
}
