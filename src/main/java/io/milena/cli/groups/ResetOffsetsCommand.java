package io.milena.cli.groups;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.PartitionOffsets;
import io.milena.cli.StartOffsetConverter;
import io.milena.cli.Table;
import io.milena.cli.records.ReadPlan;
import io.milena.common.notation.StartOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Resets the committed offsets of a group that has no members. */
@Command(
    name = "reset-offsets",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Reset a group's committed offsets. This is a dry run unless you add --execute.",
      "The group must have no active members. A share group forgets which later jobs it has"
          + " completed, and runs them again."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena groups reset-offsets billing --topic orders --to earliest",
      "  bin/milena groups reset-offsets billing --topic orders:0,1 --to 1200 --execute",
      "  bin/milena groups reset-offsets billing --all-topics --to -2h --execute",
      "  bin/milena groups reset-offsets billing --topic orders --shift-by -100 --execute"
    })
final class ResetOffsetsCommand implements Callable<Integer> {

  @Parameters(paramLabel = "GROUP", description = "The group ID.")
  private String group = "";

  @Option(
      names = "--topic",
      paramLabel = "TOPIC[:P,P]",
      description = "A topic, or some of its partitions. Repeatable.")
  private List<String> topics = new ArrayList<>();

  @Option(
      names = "--all-topics",
      description = "All partitions for which the group has committed offsets.")
  private boolean isAllTopics;

  @Option(
      names = "--to",
      paramLabel = "OFFSET",
      converter = StartOffsetConverter.class,
      description = "The new offset: " + StartOffset.SYNTAX + ".")
  private @Nullable StartOffset target;

  @Option(
      names = "--shift-by",
      paramLabel = "N",
      description = "Shift the offsets forward by N, or backward if N is negative.")
  private @Nullable Long shift;

  @Option(names = "--execute", description = "Apply the change instead of only showing it.")
  private boolean isExecuted;

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  /** The requested offsets that were out of range for their partitions. */
  private final Map<TopicPartition, Long> outOfRange = new HashMap<>();

  @Override
  public Integer call() {
    if ((target == null) == (shift == null)) {
      throw CliException.usage("specify either --to OFFSET or --shift-by N");
    }
    if (topics.isEmpty() != isAllTopics) {
      throw CliException.usage("specify either --topic TOPIC or --all-topics");
    }
    try (Admin admin = connection.admin()) {
      boolean isShare = ShareGroups.find(admin, group).isPresent();
      Map<TopicPartition, OffsetAndMetadata> committed =
          isShare ? ShareGroups.startOffsets(admin, group) : GroupOffsets.committed(admin, group);
      // Committed offsets would make a new group a consumer group, which no worker could join.
      isShare = isShare || (committed.isEmpty() && ShareGroups.hasShareSettings(admin, group));
      List<TopicPartition> partitions =
          isAllTopics ? List.copyOf(committed.keySet()) : partitions(admin);
      if (partitions.isEmpty()) {
        throw new CliException(
            ExitCode.NOT_FOUND, "group '" + group + "' has no committed offsets to reset");
      }
      Map<TopicPartition, Long> wanted = wanted(admin, partitions, committed);
      if (isExecuted) {
        Map<TopicPartition, OffsetAndMetadata> moved = HashMap.newHashMap(wanted.size());
        wanted.forEach((at, offset) -> moved.put(at, new OffsetAndMetadata(offset)));
        Failures.await(
            isShare
                ? admin.alterShareGroupOffsets(group, wanted).all()
                : admin.alterConsumerGroupOffsets(group, moved).all(),
            "reset the offsets of group '" + group + "' (it must have no members)");
      }
      print(wanted, committed);
      return ExitCode.OK;
    }
  }

  private Map<TopicPartition, Long> wanted(
      Admin admin,
      List<TopicPartition> partitions,
      Map<TopicPartition, OffsetAndMetadata> committed) {
    Map<TopicPartition, Long> starts =
        GroupOffsets.offsets(admin, partitions, OffsetSpec.earliest());
    Map<TopicPartition, Long> ends = GroupOffsets.offsets(admin, partitions, OffsetSpec.latest());
    Map<TopicPartition, Long> wanted = new TreeMap<>(PartitionOffsets.ORDER);
    if (target != null) {
      target.rejectBeyondEnd(ends.values(), StartOffset.TIMESTAMP_MIN_MS);
      Map<TopicPartition, Long> found =
          target instanceof StartOffset.AtTime(long timestampMs)
              ? GroupOffsets.offsets(admin, partitions, OffsetSpec.forTimestamp(timestampMs))
              : Map.of();
      wanted.putAll(target.wanted(starts, ends, found));
    } else if (shift != null) {
      for (TopicPartition partition : partitions) {
        OffsetAndMetadata current = committed.get(partition);
        if (current == null) {
          throw new CliException(
              ExitCode.NOT_FOUND,
              "group '%s' has no committed offset for %s, which --shift-by requires"
                  .formatted(group, partition));
        }
        wanted.put(partition, shifted(current.offset(), shift));
      }
    }
    wanted.replaceAll((partition, offset) -> {
      long start = starts.getOrDefault(partition, 0L);
      long end = Math.max(start, ends.getOrDefault(partition, start));
      long held = StartOffset.within(offset, start, end);
      if (held != offset) {
        outOfRange.put(partition, offset);
        output.warning(
            "%s has no offset %d: %s; %d is used instead"
                .formatted(partition, offset, ReadPlan.describeRange(start, end), held));
      }
      return held;
    });
    return wanted;
  }

  private static long shifted(long offset, long shift) {
    try {
      return Math.addExact(offset, shift);
    } catch (ArithmeticException _) {
      return shift < 0 ? 0 : Long.MAX_VALUE;
    }
  }

  /** Returns the partitions that {@code --topic} selects. */
  private List<TopicPartition> partitions(Admin admin) {
    List<TopicPartition> partitions = new ArrayList<>();
    for (String text : topics) {
      int colon = text.indexOf(':');
      String topic = colon < 0 ? text : text.substring(0, colon);
      int count =
          Failures.await(
                  admin.describeTopics(List.of(topic)).topicNameValues().get(topic),
                  "describe topic '" + topic + "'")
              .partitions()
              .size();
      if (colon < 0) {
        for (int partition = 0; partition < count; partition++) {
          partitions.add(new TopicPartition(topic, partition));
        }
        continue;
      }
      for (String number : text.substring(colon + 1).split(",")) {
        if (!number.matches("\\d{1,9}")) {
          throw CliException.usage("--topic: '" + number + "' is not a partition number");
        }
        if (Integer.parseInt(number) >= count) {
          throw new CliException(
              ExitCode.NOT_FOUND,
              "topic '%s' has no partition %s: it has 0 to %d".formatted(topic, number, count - 1));
        }
        partitions.add(new TopicPartition(topic, Integer.parseInt(number)));
      }
    }
    return partitions;
  }

  private void print(
      Map<TopicPartition, Long> wanted, Map<TopicPartition, OffsetAndMetadata> committed) {
    Table table = new Table("TOPIC", "PARTITION", "BEFORE", "AFTER");
    var rows = Output.array();
    wanted.forEach((partition, offset) -> {
      OffsetAndMetadata before = committed.get(partition);
      table.row(
          partition.topic(), partition.partition(), before == null ? "-" : before.offset(), offset);
      ObjectNode row =
          rows.addObject()
              .put("topic", partition.topic())
              .put("partition", partition.partition())
              .put("before", before == null ? null : before.offset())
              .put("after", offset);
      if (outOfRange.containsKey(partition)) {
        row.put("requested", outOfRange.get(partition));
      }
    });
    var report = Output.object().put("group", group).put("executed", isExecuted);
    report.set("partitions", rows);
    output.either(table, report);
    if (!isExecuted) {
      output.note("dry run: add --execute to reset the offsets");
    }
  }
}
