package io.milena.cli.groups;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.broker.monitor.health.PartitionHealthIssue;
import io.milena.broker.monitor.report.GroupReportApi;
import io.milena.broker.monitor.report.GroupReportApi.GroupReport;
import io.milena.broker.monitor.share.ShareGroupReport;
import io.milena.cli.Connection;
import io.milena.cli.Failures;
import io.milena.cli.Table;
import io.milena.common.notation.DurationText;
import io.milena.common.notation.Utf8;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.NotCoordinatorException;
import org.apache.kafka.common.utils.Utils;

/** Requests and formats the facts about a group that Kafka's APIs do not provide. */
public final class GroupReports {

  private static final long RETRY_PAUSE_MS = 50;

  private GroupReports() {}

  /**
   * Requests the report of a group.
   *
   * @param coordinator looks up the coordinator before each attempt
   */
  static GroupReport fetch(Connection connection, String group, Supplier<Node> coordinator) {
    return retrying(
        connection,
        NotCoordinatorException.class,
        "get the details of group '" + group + "' from its coordinator",
        timeoutMs ->
            GroupReportApi.call(
                connection.privateClient(), addressOf(coordinator.get()), group, timeoutMs));
  }

  /** Returns the status of a share group's partitions, or fails if there is no such group. */
  public static ShareGroupReport shareGroup(Connection connection, Admin admin, String id) {
    return ShareGroupReport.orEmpty(ofShareGroup(connection, admin, id).queue());
  }

  static GroupReport ofShareGroup(Connection connection, Admin admin, String id) {
    return fetch(connection, id, () -> ShareGroups.require(admin, id).coordinator());
  }

  /** A request of one of Milena's own APIs. */
  public interface Call<T> {
    T run(int timeoutMs) throws IOException;
  }

  /** Repeats a call while it fails with a temporary error, until the timeout has passed. */
  public static <T> T retrying(
      Connection connection,
      Class<? extends ApiException> temporary,
      String operation,
      Call<T> call) {
    long deadlineNanos = System.nanoTime() + connection.timeout().toNanos();
    while (true) {
      try {
        return call.run((int) connection.timeout().toMillis());
      } catch (IOException | ApiException e) {
        if (!temporary.isInstance(e) || System.nanoTime() - deadlineNanos >= 0) {
          throw Failures.failed(operation, e);
        }
        Utils.sleep(RETRY_PAUSE_MS);
      }
    }
  }

  public static InetSocketAddress addressOf(Node node) {
    return new InetSocketAddress(node.host(), node.port());
  }

  /** Adds the members and the recent rebalances to a JSON report, and returns them as text. */
  static List<String> membership(GroupReport group, ObjectNode report) {
    Table table = new Table("MEMBER", "CLIENT", "HOST", "EPOCH", "ASSIGNED", "REVOKING");
    ArrayNode clients = report.putArray("clients");
    for (GroupReportApi.Member member : group.members()) {
      ObjectNode json =
          clients
              .addObject()
              .put("member", member.id())
              .put("client", member.clientId())
              .put("host", member.host())
              .put("epoch", member.epoch() < 0 ? null : member.epoch())
              .put("awaited", member.isAwaited());
      table.row(
          Utf8.printable(member.id()),
          Utf8.printable(member.clientId()),
          member.host().replace("/", ""),
          member.epoch() < 0 ? "-" : member.epoch(),
          partitions(member.assigned(), json.putObject("assigned")),
          partitions(member.revoking(), json.putObject("revoking")));
    }
    List<String> lines = new ArrayList<>();
    if (!table.isEmpty()) {
      lines.add("");
      lines.addAll(table.lines());
    }
    ArrayNode rebalances = report.putArray("rebalances");
    group
        .rebalances()
        .forEach(cause ->
            rebalances.addObject().put("timestamp", cause.atMs()).put("cause", cause.what()));
    group.rebalances().stream()
        .findFirst()
        .ifPresent(last ->
            lines.add(
                "last rebalance: %s ago, because %s"
                    .formatted(age(last.atMs()), Utf8.printable(last.what()))));
    return lines;
  }

  private static String partitions(Map<String, List<Integer>> byTopic, ObjectNode json) {
    byTopic.forEach((topic, numbers) -> numbers.forEach(json.putArray(topic)::add));
    return byTopic.isEmpty()
        ? "-"
        : byTopic.entrySet().stream()
            .map(each -> each.getKey() + ":" + PartitionHealthIssue.ranges(each.getValue()))
            .collect(Collectors.joining(" "));
  }

  /** Formats the time since a timestamp in whole seconds. */
  public static String age(long timestampMs) {
    return DurationText.format(Math.max(0, System.currentTimeMillis() - timestampMs) / 1000 * 1000);
  }
}
