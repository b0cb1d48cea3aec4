package io.milena.share.cli;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.cli.Table;
import io.milena.cli.groups.GroupReports;
import io.milena.common.notation.Utf8;
import io.milena.share.Unblock;
import io.milena.share.api.BlockedKeys;
import io.milena.share.api.UnblockKeyApi;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.CoordinatorLoadInProgressException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Lists or unblocks the keys that failed jobs are blocking. */
@Command(
    name = "unblock",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Unblock a key of a share group that has share.order.on.failure=block.",
      "The key continues with its next job, or with the failed one if you add --retry. Without"
          + " --key or --offset, list the blocked keys."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena groups unblock ledger",
      "  bin/milena groups unblock ledger --key account-7 --retry",
      "  bin/milena groups unblock ledger --topic payments --partition 2 --offset 1200"
    })
public final class UnblockCommand implements Callable<Integer> {

  @Parameters(paramLabel = "GROUP", description = "The ID of the share group.")
  private String group = "";

  @Option(
      names = {"-k", "--key"},
      paramLabel = "TEXT",
      description = "The key to unblock.")
  private @Nullable String key;

  @Option(
      names = "--offset",
      paramLabel = "N",
      description = "The offset of the failed job, for a key that is not text.")
  private @Nullable Long offset;

  @Option(names = "--topic", paramLabel = "TOPIC", description = "Only this topic.")
  private @Nullable String topic;

  @Option(
      names = {"-p", "--partition"},
      paramLabel = "N",
      description = "Only this partition.")
  private @Nullable Integer partition;

  @Option(
      names = "--retry",
      description = "Run the failed job again before the later jobs of its key.")
  private boolean retries;

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    boolean isListing = key == null && offset == null;
    if ((key != null && offset != null) || (isListing && retries)) {
      throw CliException.usage("specify either --key TEXT or --offset N");
    }
    try (Admin admin = connection.admin();
        SourcePartitions partitions = new SourcePartitions(connection, admin, output)) {
      BlockedKeys keys =
          BlockedKeys.of(
              group, GroupReports.shareGroup(connection, admin, group), topic, partition);
      keys.warnings().forEach(output::warning);
      if (isListing) {
        list(keys, partitions);
      } else {
        unblock(keys, partitions);
      }
    }
    return ExitCode.OK;
  }

  private void list(BlockedKeys keys, SourcePartitions partitions) {
    Table table = new Table("TOPIC", "PARTITION", "OFFSET", "KEY");
    ArrayNode rows = Output.array();
    for (BlockedKeys.Blocker each : keys.list(partitions, output::warning)) {
      TopicPartition source = each.partition();
      addRow(rows, source, each.offset()).put("key", each.key());
      table.row(
          source.topic(),
          source.partition(),
          each.offset(),
          Utf8.printable(Objects.requireNonNullElse(each.key(), "-")));
    }
    if (table.isEmpty() && !output.isJson()) {
      output.note("no blocked keys");
    } else {
      output.either(table, rows);
    }
    int unlisted = keys.count() - rows.size();
    if (unlisted > 0) {
      output.note(unlisted + " more keys are blocked");
    }
  }

  private static ObjectNode addRow(ArrayNode rows, TopicPartition source, long failedOffset) {
    return rows.addObject()
        .put("topic", source.topic())
        .put("partition", source.partition())
        .put("offset", failedOffset);
  }

  private void unblock(BlockedKeys keys, SourcePartitions partitions) {
    ArrayNode rows = Output.array();
    keys.unblock(
            Unblock.of(key, Objects.requireNonNullElse(offset, -1L), retries),
            (source, request) -> send(source, request, partitions))
        .forEach((source, found) -> {
          addRow(rows, source, found).put("retried", retries);
          if (!output.isJson()) {
            output.line(
                "unblocked: the job at offset %d of %s %s"
                    .formatted(found, source, retries ? "runs again" : "is skipped"));
          }
        });
    if (output.isJson()) {
      output.json(rows);
    }
  }

  private long send(TopicPartition source, Unblock request, SourcePartitions partitions) {
    return GroupReports.retrying(
        connection,
        CoordinatorLoadInProgressException.class,
        "unblock the key in " + source,
        timeoutMs ->
            UnblockKeyApi.call(
                connection.privateClient(),
                partitions.leader(source),
                group,
                source,
                request,
                timeoutMs));
  }
}
