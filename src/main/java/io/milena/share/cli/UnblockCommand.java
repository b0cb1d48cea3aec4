package io.milena.share.cli;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.milena.broker.group.share.SharePartitionStatus;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.cli.Table;
import io.milena.cli.groups.GroupReports;
import io.milena.common.notation.Utf8;
import io.milena.monitor.QueueReport;
import io.milena.share.Unblock;
import io.milena.share.api.UnblockKeyApi;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.CoordinatorLoadInProgressException;
import org.apache.kafka.common.utils.Utils;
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
final class UnblockCommand implements Callable<Integer> {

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
        SourcePartitions partitions = new SourcePartitions(connection, admin)) {
      List<QueueReport.Partition> selected =
          GroupReports.queue(connection, admin, group).partitions().stream()
              .filter(each ->
                  (topic == null || topic.equals(each.topic()))
                      && (partition == null || partition == each.partition()))
              .toList();
      selected.stream()
          .filter(each -> each.status() == null)
          .forEach(each ->
              output.warning(
                  "the status of " + each.topicPartition() + " is unknown, so it is omitted"));
      if (isListing) {
        list(selected, partitions);
      } else {
        unblock(selected, partitions);
      }
    }
    return ExitCode.OK;
  }

  private void list(List<QueueReport.Partition> selected, SourcePartitions partitions) {
    Table table = new Table("TOPIC", "PARTITION", "OFFSET", "KEY");
    ArrayNode rows = Output.array();
    for (QueueReport.Partition each : selected) {
      SharePartitionStatus status = each.status();
      List<Long> offsets = status == null ? List.of() : status.heldOffsets();
      Map<Long, String> keys = keys(each.topicPartition(), offsets, partitions);
      for (long held : offsets) {
        rows.addObject()
            .put("topic", each.topic())
            .put("partition", each.partition())
            .put("offset", held)
            .put("key", keys.get(held));
        table.row(
            each.topic(), each.partition(), held, Utf8.printable(keys.getOrDefault(held, "-")));
      }
    }
    if (table.isEmpty() && !output.isJson()) {
      output.note("no blocked keys");
    } else {
      output.either(table, rows);
    }
    int unlisted = new QueueReport(selected).counts().blockingKeys() - rows.size();
    if (unlisted > 0) {
      output.note(unlisted + " more keys are blocked");
    }
  }

  /** Returns the keys that are text and can be read, by offset. */
  private Map<Long, String> keys(
      TopicPartition source, List<Long> offsets, SourcePartitions partitions) {
    Map<Long, String> keys = new HashMap<>();
    try {
      if (!offsets.isEmpty()) {
        partitions.read(
            source,
            new TreeSet<>(offsets),
            (at, record) ->
                keys.compute(
                    at, (_, _) -> record.key() == null ? null : Utf8.decode(record.key())));
      }
    } catch (ApiException e) {
      output.warning("cannot read the keys in " + source + ": " + e.getMessage());
    }
    return keys;
  }

  private void unblock(List<QueueReport.Partition> selected, SourcePartitions partitions) {
    if (offset != null && selected.size() > 1) {
      throw CliException.usage("with --offset, select one partition with --topic and --partition");
    }
    Unblock request =
        new Unblock(
            key == null ? null : ByteBuffer.wrap(Utils.utf8(key)),
            Objects.requireNonNullElse(offset, -1L),
            retries);
    ArrayNode rows = Output.array();
    for (QueueReport.Partition each : selected) {
      SharePartitionStatus status = each.status();
      boolean mayBeBlocked =
          status != null && (status.counts().blockingKeys() > 0 || !status.isExact());
      long found =
          mayBeBlocked ? send(each.topicPartition(), request, partitions) : Unblock.NOT_FOUND;
      if (found == Unblock.EXPIRED) {
        throw new CliException(
            ExitCode.FAILURE,
            "the failed job in %s has expired, so its key remains blocked: skip the job by omitting --retry, or set share.expiry.enable=false and retry"
                .formatted(each.topicPartition()));
      }
      if (found != Unblock.NOT_FOUND) {
        rows.addObject()
            .put("topic", each.topic())
            .put("partition", each.partition())
            .put("offset", found)
            .put("retried", retries);
        if (!output.isJson()) {
          output.line(
              "unblocked: the job at offset %d of %s %s"
                  .formatted(found, each.topicPartition(), retries ? "runs again" : "is skipped"));
        }
      }
    }
    if (rows.isEmpty()) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          "found no such blocked key: 'bin/milena groups unblock %s' lists them".formatted(group));
    }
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
