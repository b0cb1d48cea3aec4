package io.milena.cli.groups;

import io.milena.broker.monitor.GroupLag;
import io.milena.broker.operations.PartitionLag;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.Table;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Lists the groups of the cluster. */
@Command(
    name = "list",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = "List groups with their state and lag.",
    footerHeading = "%nExamples:%n",
    footer = {"  bin/milena groups list", "  bin/milena groups list --output json"})
final class ListCommand implements Callable<Integer> {

  private static final int BATCH_GROUPS = 500;

  @Option(names = "--names", description = "Print only the group IDs, one per line.")
  private boolean isNamesOnly;

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    try (Admin admin = connection.admin();
        BatchedGroupAccess access = new BatchedGroupAccess(connection, admin, output)) {
      List<GroupListing> groups =
          Failures.await(admin.listGroups().all(), "list groups").stream()
              .sorted(Comparator.comparing(GroupListing::groupId))
              .toList();
      if (isNamesOnly) {
        groups.forEach(group -> output.line(group.groupId()));
        return ExitCode.OK;
      }
      Table table = new Table("GROUP", "TYPE", "PROTOCOL", "STATE", "LAG");
      var report = Output.array();
      for (int i = 0; i < groups.size(); i++) {
        if (i % BATCH_GROUPS == 0) {
          List<GroupListing> batch = groups.subList(i, Math.min(groups.size(), i + BATCH_GROUPS));
          access.load(
              idsExcept(batch, Set.of(GroupType.SHARE)),
              idsExcept(batch, Set.of(GroupType.SHARE, GroupType.STREAMS)));
        }
        GroupListing group = groups.get(i);
        String type = group.type().map(Object::toString).orElse("-");
        String state = group.groupState().map(Object::toString).orElse("-");
        GroupLag lag = lag(admin, access, group);
        table.row(group.groupId(), type, group.protocol(), state, lag == null ? "-" : text(lag));
        report
            .addObject()
            .put("group", group.groupId())
            .put("type", type)
            .put("protocol", group.protocol())
            .put("state", state)
            .put("lag", lag == null ? null : lag.total())
            .put("knownLag", lag == null ? 0 : lag.known());
      }
      if (table.isEmpty() && !output.isJson()) {
        output.note("no groups: a group is created when a consumer with a group.id starts");
      } else {
        output.either(table, report);
      }
      return ExitCode.OK;
    }
  }

  private static List<String> idsExcept(List<GroupListing> groups, Set<GroupType> types) {
    return groups.stream()
        .filter(group -> consumes(group) && !types.contains(typeOf(group)))
        .map(GroupListing::groupId)
        .toList();
  }

  private static GroupType typeOf(GroupListing group) {
    return group.type().orElse(GroupType.CLASSIC);
  }

  private static boolean consumes(GroupListing group) {
    return typeOf(group) != GroupType.CLASSIC || group.protocol().matches("|consumer");
  }

  /** Returns null for a group that consumes no partitions, such as that of Connect's workers. */
  private @Nullable GroupLag lag(Admin admin, BatchedGroupAccess access, GroupListing group) {
    String id = group.groupId();
    GroupType type = typeOf(group);
    if (!consumes(group)) {
      return null;
    }
    try {
      if (type == GroupType.SHARE) {
        return GroupReports.shareGroup(connection, admin, id).lag();
      }
      String operation = "describe group '" + id + "'";
      ConsumerGroupDescription described =
          type == GroupType.STREAMS
              ? StreamsGroups.asConsumerGroup(
                  Failures.await(
                      admin.describeStreamsGroups(List.of(id)).describedGroups().get(id),
                      operation),
                  access::partitionCount)
              : Failures.await(access.describe(id), operation);
      Set<TopicPartition> assigned =
          described.members().stream()
              .flatMap(member -> member.assignment().topicPartitions().stream())
              .collect(Collectors.toSet());
      return PartitionLag.total(PartitionLag.measure(access, id, group.protocol(), assigned));
    } catch (CliException failure) {
      output.warning(String.valueOf(failure.getMessage()));
      return GroupLag.ZERO.plus(null);
    }
  }

  private static String text(GroupLag lag) {
    if (lag.total() != null) {
      return Long.toString(lag.known());
    }
    return lag.known() == 0 ? "unknown" : ">=" + lag.known();
  }
}
