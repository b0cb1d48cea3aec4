package io.milena.cli.cluster;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.broker.monitor.health.PartitionHealthIssue;
import io.milena.broker.monitor.health.PartitionState;
import io.milena.broker.topics.ElectionPreviewApi;
import io.milena.cli.CliException;
import io.milena.cli.Confirmation;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.Table;
import io.milena.metadata.placement.ElectionPreview;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ElectionNotNeededException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Runs preferred and unclean leader elections (KIP-460). */
@Command(
    name = "elect",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Elect the preferred leaders of partitions, or leaders for partitions that have none.",
      "An unclean election first shows which node would lead and what would be lost. Start all"
          + " remaining nodes before it. See docs/operations/recovery.md."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena cluster elect",
      "  bin/milena cluster elect --unclean --dry-run",
      "  bin/milena cluster elect orders --partition 2 --unclean",
      "",
      "Exit codes: 0 the partitions have their leaders (with --dry-run: can get them),",
      "1 some do not, 2 --yes is required, 3 no such topic or partition."
    })
final class ElectCommand implements Callable<Integer> {

  /** Keeps a request below the size limit of a node, even with the longest topic names. */
  private static final int PAGE_PARTITIONS = 10_000;

  @Parameters(paramLabel = "TOPIC", description = "The topic names. Default: all topics.")
  private List<String> topics = new ArrayList<>();

  @Option(
      names = {"-p", "--partition"},
      paramLabel = "N",
      split = ",",
      description = "Only these partitions of each topic. Repeatable or comma-separated.")
  private List<Integer> numbers = List.of();

  @Option(
      names = "--unclean",
      description =
          "Elect the most complete live replica of each partition that has no leader."
              + " Committed records that it lacks are lost.")
  private boolean isUnclean;

  @Mixin private Confirmation confirmation = new Confirmation();
  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    if (topics.isEmpty() && !numbers.isEmpty()) {
      throw CliException.usage("--partition requires a topic");
    }
    try (Admin admin = connection.admin()) {
      ClusterView view = ClusterView.read(connection, admin);
      if (view.leaderless().isPresent()) {
        throw new CliException(
            ExitCode.UNREACHABLE,
            "cannot elect leaders: the metadata quorum has no leader; see 'bin/milena cluster'");
      }
      topics.forEach(topic -> requireExisting(view, topic));
      DivergenceReport.request(connection, view).lines().forEach(output::warning);
      List<PartitionState> pending = pending(view);
      if (pending.isEmpty()) {
        output.either("no partition needs an election", Output.array());
        return ExitCode.OK;
      }
      Set<TopicPartition> possible =
          isUnclean ? previewUnclean(view, pending) : previewPreferred(pending);
      List<PartitionState> failed =
          confirmation.isDryRun() || possible.isEmpty()
              ? pending.stream().filter(each -> !possible.contains(id(each))).toList()
              : pending(elect(admin, possible));
      for (PartitionState partition : failed) {
        output.warning(
            partition.hasLeader()
                ? "%s is not led by its preferred leader, node %d, which must be live, in sync and not in maintenance"
                    .formatted(id(partition), partition.replicas().getFirst())
                : id(partition)
                    + " has no leader: "
                    + PartitionHealthIssue.explainMissingLeader(partition, view.nodeStates()));
      }
      if (!failed.isEmpty()) {
        throw new CliException(
            ExitCode.FAILURE,
            "cannot elect the leaders of %d partition(s)".formatted(failed.size()));
      }
      output.note(
          confirmation.isDryRun()
              ? "dry run: nothing was changed"
              : "elected the leaders of %d partition(s)".formatted(possible.size()));
      return ExitCode.OK;
    }
  }

  private void requireExisting(ClusterView view, String topic) {
    long count = view.partitions().stream().filter(each -> each.topic().equals(topic)).count();
    if (count == 0) {
      throw new CliException(ExitCode.NOT_FOUND, "topic '" + topic + "' does not exist");
    }
    if (numbers.stream().anyMatch(number -> number < 0 || number >= count)) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          "topic '%s' has only the partitions 0 to %d".formatted(topic, count - 1));
    }
  }

  /** Returns the selected partitions that need an election. */
  private List<PartitionState> pending(ClusterView view) {
    return view.partitions().stream()
        .filter(each -> topics.isEmpty() || topics.contains(each.topic()))
        .filter(each -> numbers.isEmpty() || numbers.contains(each.partition()))
        .filter(each -> isUnclean ? !each.hasLeader() : each.leader() != each.replicas().getFirst())
        .toList();
  }

  /** Prints and returns the partitions whose preferred leaders are in sync. */
  private Set<TopicPartition> previewPreferred(List<PartitionState> pending) {
    Set<TopicPartition> possible = new HashSet<>();
    Table table = new Table("TOPIC", "PARTITION", "NEW LEADER");
    ArrayNode json = Output.array();
    for (PartitionState partition : pending) {
      int preferred = partition.replicas().getFirst();
      if (partition.inSync().contains(preferred)) {
        possible.add(id(partition));
        table.row(partition.topic(), partition.partition(), preferred);
        json.add(json(id(partition), preferred));
      }
    }
    output.either(table, json);
    return possible;
  }

  /** Prints and returns the partitions that have a live replica with a readable log. */
  private Set<TopicPartition> previewUnclean(ClusterView view, List<PartitionState> pending) {
    List<ElectionPreview> previews =
        pending.stream()
            .map(ElectCommand::id)
            .gather(Gatherers.windowFixed(PAGE_PARTITIONS))
            .map(ElectionPreviewApi.Request::new)
            .map(page ->
                AnyNode.call(
                    connection, view.running(), ElectionPreviewApi.RPC, page, "compare the logs"))
            .flatMap(response -> response.previews().stream())
            .sorted(
                Comparator.comparing(
                    ElectionPreview::partition,
                    Comparator.comparing(TopicPartition::topic)
                        .thenComparingInt(TopicPartition::partition)))
            .toList();
    Table table = new Table("TOPIC", "PARTITION", "NEW LEADER", "END OFFSET", "LOSS");
    ArrayNode json = Output.array();
    for (ElectionPreview preview : previews) {
      TopicPartition partition = preview.partition();
      table.row(
          partition.topic(),
          partition.partition(),
          preview.leader(),
          preview.endOffset(),
          preview.loss());
      json.add(
          json(partition, preview.leader())
              .put("endOffset", preview.endOffset())
              .put("loss", preview.loss()));
    }
    output.either(table, json);
    return previews.stream().map(ElectionPreview::partition).collect(Collectors.toSet());
  }

  /** Requests the elections, and returns the cluster once it shows their results. */
  private ClusterView elect(Admin admin, Set<TopicPartition> partitions) {
    if (isUnclean) {
      confirmation.require("Elect these leaders, and give up the records that they lack?");
    }
    Set<TopicPartition> elected = new HashSet<>(partitions);
    ElectionType type = isUnclean ? ElectionType.UNCLEAN : ElectionType.PREFERRED;
    Failures.await(admin.electLeaders(type, partitions).partitions(), "elect leaders")
        .forEach((partition, error) -> {
          if (error.isPresent() && !(error.get() instanceof ElectionNotNeededException)) {
            elected.remove(partition);
            output.warning(partition + ": " + Failures.reason(error.get()));
          }
        });
    return ClusterView.await(
        connection,
        admin,
        view -> pending(view).stream().map(ElectCommand::id).noneMatch(elected::contains));
  }

  private static ObjectNode json(TopicPartition partition, int leader) {
    return Output.object()
        .put("topic", partition.topic())
        .put("partition", partition.partition())
        .put("leader", leader);
  }

  private static TopicPartition id(PartitionState partition) {
    return new TopicPartition(partition.topic(), partition.partition());
  }
}
