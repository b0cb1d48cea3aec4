package io.milena.cli.topics;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.broker.operations.GroupAccess;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.StartOffsetConverter;
import io.milena.cli.Table;
import io.milena.cli.TerminalPrompt;
import io.milena.cli.groups.AdminGroupAccess;
import io.milena.common.PartitionOrder;
import io.milena.common.notation.StartOffset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Advances the log start offsets of a topic (KIP-107). */
@Command(
    name = "delete-records",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description =
        "Delete the records before an offset or a time. This is a dry run unless you add"
            + " --execute.",
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena topics delete-records orders --before -7d",
      "  bin/milena topics delete-records orders --partition 0 --before 1200 --execute",
      "  bin/milena topics delete-records orders --before latest --execute  # empties it"
    })
final class DeleteRecordsCommand implements Callable<Integer> {
  @Parameters(paramLabel = "TOPIC", description = "The topic name.")
  private String topic = "";

  @Option(
      names = "--before",
      required = true,
      paramLabel = "OFFSET",
      converter = StartOffsetConverter.class,
      description = "The first record to keep: " + StartOffset.SYNTAX + ".")
  private StartOffset position = new StartOffset.Earliest();

  @Option(
      names = {"-p", "--partition"},
      paramLabel = "N",
      split = ",",
      description = "Only these partitions. Repeatable or comma-separated.")
  private List<Integer> numbers = List.of();

  @Option(names = "--execute", description = "Delete the records. This cannot be undone.")
  private boolean isExecuted;

  @Mixin private TerminalPrompt prompt = new TerminalPrompt();
  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    try (Admin admin = connection.admin()) {
      List<TopicPartition> partitions = partitions(admin);
      GroupAccess access = new AdminGroupAccess(connection, admin, output);
      Map<TopicPartition, Long> starts =
          access.offsets(partitions, ListOffsetsRequest.EARLIEST_TIMESTAMP);
      // The end is read before the time, so that a record that arrives in between is kept.
      Map<TopicPartition, Long> ends =
          access.offsets(partitions, ListOffsetsRequest.LATEST_TIMESTAMP);
      ends.forEach(this::rejectBeyondEnd);
      Map<TopicPartition, Long> targets =
          position.resolve(
              starts,
              ends,
              position instanceof StartOffset.AtTime(long ms)
                  ? access.offsets(partitions, ms)
                  : Map.of());
      if (isExecuted) {
        // The offsets are fixed first, so that records that arrive during the prompt are kept.
        prompt.confirm(question(partitions, starts, targets));
      }
      Map<TopicPartition, CliException> failures = isExecuted ? delete(admin, targets) : Map.of();
      print(
          partitions.stream().filter(each -> !failures.containsKey(each)).toList(),
          starts,
          targets);
      if (!failures.isEmpty()) {
        if (failures.values().stream()
            .anyMatch(each -> each.getCause() instanceof PolicyViolationException)) {
          output.warning(
              "the topic must not be a mirror, and a compacted topic first needs"
                  + " cleanup.policy=compact,delete, with which its retention applies too");
        }
        failures.values().stream()
            .skip(1)
            .forEach(each -> output.warning(String.valueOf(each.getMessage())));
        throw failures.values().iterator().next();
      }
    }
    return ExitCode.OK;
  }

  private String question(
      List<TopicPartition> partitions,
      Map<TopicPartition, Long> starts,
      Map<TopicPartition, Long> targets) {
    long count =
        partitions.stream()
            .mapToLong(each -> targets.getOrDefault(each, 0L) - starts.getOrDefault(each, 0L))
            .sum();
    return "Delete %d offset(s) in %d partition(s) of %s%s? This cannot be undone."
        .formatted(
            count,
            partitions.size(),
            topic,
            position.time() == null ? "" : ", before " + position.time());
  }

  private List<TopicPartition> partitions(Admin admin) {
    int count =
        Failures.await(
                admin.describeTopics(List.of(topic)).topicNameValues().get(topic),
                "describe topic '" + topic + "'")
            .partitions()
            .size();
    for (int number : numbers) {
      if (number < 0 || number >= count) {
        throw new CliException(
            ExitCode.NOT_FOUND,
            "topic '%s' has no partition %d: it has 0 to %d".formatted(topic, number, count - 1));
      }
    }
    return IntStream.range(0, count)
        .filter(each -> numbers.isEmpty() || numbers.contains(each))
        .mapToObj(each -> new TopicPartition(topic, each))
        .toList();
  }

  private void rejectBeyondEnd(TopicPartition partition, long end) {
    if (position instanceof StartOffset.At(long offset) && offset > end) {
      throw CliException.usage(
          "%s ends at offset %d, so nothing was deleted: select other partitions with --partition, or delete all records with --before latest"
              .formatted(partition, end));
    }
  }

  private static Map<TopicPartition, CliException> delete(
      Admin admin, Map<TopicPartition, Long> targets) {
    Map<TopicPartition, RecordsToDelete> request = new HashMap<>();
    targets.forEach(
        (partition, offset) -> request.put(partition, RecordsToDelete.beforeOffset(offset)));
    Map<TopicPartition, CliException> failures = new TreeMap<>(PartitionOrder.BY_TOPIC);
    admin
        .deleteRecords(request)
        .lowWatermarks()
        .forEach((partition, result) -> {
          try {
            Failures.await(result, "delete the records of " + partition);
          } catch (CliException failure) {
            failures.put(partition, failure);
          }
        });
    return failures;
  }

  private void print(
      List<TopicPartition> partitions,
      Map<TopicPartition, Long> starts,
      Map<TopicPartition, Long> targets) {
    Table table = new Table("PARTITION", "OLD START", "NEW START", "OFFSETS");
    String time = position.time();
    ObjectNode report =
        Output.object().put("topic", topic).put("executed", isExecuted).put("time", time);
    ArrayNode rows = report.putArray("partitions");
    for (TopicPartition each : partitions) {
      long before = starts.getOrDefault(each, 0L);
      long after = targets.getOrDefault(each, before);
      table.row(each.partition(), before, after, after - before);
      rows.addObject().put("partition", each.partition()).put("before", before).put("after", after);
    }
    output.either(table, report);
    if (time != null) {
      output.note("each partition keeps its records from the first one at or after " + time);
    }
    if (!isExecuted) {
      output.note(
          "dry run: add --execute to delete the records"
              + (time == null ? "" : ", and use '--before " + time + "' for exactly this time"));
    }
  }
}
