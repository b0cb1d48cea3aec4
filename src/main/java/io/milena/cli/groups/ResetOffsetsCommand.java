package io.milena.cli.groups;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.broker.operations.GroupOffsetReset;
import io.milena.broker.operations.GroupOffsetReset.Selection;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.cli.StartOffsetConverter;
import io.milena.cli.Table;
import io.milena.cli.records.ReadPlan;
import io.milena.common.notation.StartOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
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
      description = "All partitions of the topics for which the group has committed offsets.")
  private boolean isAllTopics;

  @Option(
      names = "--to",
      paramLabel = "OFFSET",
      converter = StartOffsetConverter.class,
      description = "The new offset: " + StartOffset.SYNTAX + ".")
  private @Nullable StartOffset position;

  @Option(
      names = "--shift-by",
      paramLabel = "N",
      description = "Shift the offsets forward by N, or backward if N is negative.")
  private @Nullable Long shift;

  @Option(names = "--execute", description = "Apply the change instead of only showing it.")
  private boolean isExecuted;

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    GroupOffsetReset reset = new GroupOffsetReset(group, target(), selection(), !isExecuted);
    try (Admin admin = connection.admin()) {
      print(reset.run(new AdminGroupAccess(connection, admin, output)));
    }
    return ExitCode.OK;
  }

  private GroupOffsetReset.Target target() {
    if (position != null && shift == null) {
      return new GroupOffsetReset.To(position);
    }
    if (position == null && shift != null) {
      return new GroupOffsetReset.Shift(shift);
    }
    throw CliException.usage("specify either --to OFFSET or --shift-by N");
  }

  /** Returns what {@code --topic} selects, or null for {@code --all-topics}. */
  private @Nullable List<Selection> selection() {
    if (topics.isEmpty() != isAllTopics) {
      throw CliException.usage("specify either --topic TOPIC or --all-topics");
    }
    List<Selection> selection = new ArrayList<>();
    for (String text : topics) {
      int colon = text.indexOf(':');
      if (colon < 0) {
        selection.add(new Selection(text, null));
        continue;
      }
      for (String number : text.substring(colon + 1).split(",", -1)) {
        if (!number.matches("\\d{1,9}")) {
          throw CliException.usage("--topic: '" + number + "' is not a partition number");
        }
        selection.add(new Selection(text.substring(0, colon), Integer.parseInt(number)));
      }
    }
    return isAllTopics ? null : selection;
  }

  private void print(List<GroupOffsetReset.Change> changes) {
    Table table = new Table("TOPIC", "PARTITION", "BEFORE", "AFTER");
    var rows = Output.array();
    for (GroupOffsetReset.Change change : changes) {
      TopicPartition partition = change.partition();
      table.row(
          partition.topic(),
          partition.partition(),
          Objects.toString(change.before(), "-"),
          change.after());
      ObjectNode row =
          rows.addObject()
              .put("topic", partition.topic())
              .put("partition", partition.partition())
              .put("before", change.before())
              .put("after", change.after());
      if (change.requested() != change.after()) {
        row.put("requested", change.requested());
        output.warning(
            "%s has no offset %d: %s; %d is used instead"
                .formatted(
                    partition,
                    change.requested(),
                    ReadPlan.describeRange(change.start(), change.end()),
                    change.after()));
      }
    }
    String time = position == null ? null : position.time();
    var report = Output.object().put("group", group).put("executed", isExecuted).put("time", time);
    report.set("partitions", rows);
    output.either(table, report);
    if (time != null) {
      output.note("the new offsets are those of the first records at or after " + time);
    }
    if (!isExecuted) {
      output.note(
          "dry run: add --execute to reset the offsets"
              + (time == null ? "" : ", and use '--to " + time + "' for exactly this time"));
    }
  }
}
