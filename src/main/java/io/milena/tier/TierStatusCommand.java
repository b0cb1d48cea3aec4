package io.milena.tier;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.cli.Table;
import io.milena.common.notation.DurationText;
import io.milena.common.notation.SettingText;
import io.milena.tier.backup.CompletePoints;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Shows what the bucket holds, and requests a restore point. */
@Command(
    name = "tier",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Show tiered storage and the continuous backup.",
      "PENDING is the size of the committed records that a node has yet to upload."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena tier",
      "  bin/milena tier --back-up",
      "",
      "Exit codes: 0 success, 1 no restore point of the last two intervals is complete, or uploads,"
          + " downloads or deletions are failing."
    })
final class TierStatusCommand implements Callable<Integer> {
  @Option(names = "--back-up", description = "Write a restore point now, and wait for it.")
  private boolean backsUp;

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    if (backsUp) {
      output.note("waiting for the uploads of a restore point");
    }
    TierApi.Response response =
        TierApi.call(
            connection,
            TierApi.Request.of(backsUp ? TierApi.Action.BACK_UP : TierApi.Action.STATUS));
    TierApi.Summary cluster = Objects.requireNonNull(response.cluster());

    List<String> points =
        cluster.pointsMs().stream().map(ms -> Instant.ofEpochMilli(ms).toString()).toList();
    ObjectNode json = Output.object().put("url", cluster.url());
    points.forEach(json.putArray("restorePoints")::add);
    List<String> lines = new ArrayList<>();
    lines.add("bucket          " + cluster.url());
    lines.add(
        "restore points  "
            + (points.isEmpty()
                ? "none yet"
                : "%d, from %s to %s"
                    .formatted(points.size(), points.getFirst(), points.getLast())));
    long ageMs = cluster.completePointAgeMs();
    boolean isKnown = ageMs != CompletePoints.NONE;
    json.put("completePointAgeSeconds", isKnown ? ageMs / 1_000 : -1);
    if (!points.isEmpty()) {
      lines.add(
          "last complete   "
              + (isKnown ? DurationText.format(ageMs / 1_000 * 1_000) + " ago" : "none"));
    }
    json.put("inheritedBytes", cluster.inheritedBytes());
    if (!cluster.origin().isEmpty()) {
      lines.add("restored from   " + cluster.origin());
    }
    lines.addAll(topics(cluster.topics(), json.putArray("topics")).lines());
    lines.addAll(nodes(response.nodes(), json.putArray("nodes")).lines());
    List<String> problems = response.problems();
    problems.forEach(json.putArray("problems")::add);
    lines.addAll(problems);
    output.either(String.join("\n", lines), json);
    if (cluster.omitsUsers()) {
      output.warning(
          "the users' passwords are not backed up, because milena.tier.secret is not set");
    }
    return problems.isEmpty() || backsUp ? ExitCode.OK : ExitCode.FAILURE;
  }

  private static Table topics(List<TierApi.TopicSummary> topics, ArrayNode json) {
    Table table = new Table("TOPIC", "MODE", "REMOTE");
    for (TierApi.TopicSummary topic : topics) {
      table.row(topic.name(), topic.mode(), SettingText.size(topic.remoteBytes()));
      json.addObject()
          .put("topic", topic.name())
          .put("mode", topic.mode())
          .put("remoteBytes", topic.remoteBytes());
    }
    return table;
  }

  private static Table nodes(List<TierMonitor.NodeStatus> nodes, ArrayNode json) {
    Table table = new Table("NODE", "PENDING", "OLDEST", "CACHE");
    for (TierMonitor.NodeStatus node : nodes) {
      table.row(
          node.nodeId(),
          SettingText.size(node.pendingBytes()),
          node.pendingBytes() == 0 ? "-" : DurationText.format(node.pendingMs() / 1_000 * 1_000),
          SettingText.size(node.cachedBytes()));
      json.addObject()
          .put("node", node.nodeId())
          .put("pendingBytes", node.pendingBytes())
          .put("pendingMs", node.pendingMs())
          .put("cachedBytes", node.cachedBytes());
    }
    return table;
  }
}
