package io.milena.cli.records;

import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.storage.check.LogCheck;
import io.milena.storage.segment.LogFiles;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Utils;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Prints the records of segment files, in a form that {@link ProduceCommand} can send again. */
@Command(
    name = "dump",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Print the records in segment files, such as quarantined ones.",
      "A line has the offset, time, key and value. The JSON output also has the partition and the"
          + " headers, and can be produced again. The node may be running."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena log dump data/partitions/orders-2 --from 480 --to 499",
      "  bin/milena log dump data/partitions/orders-2.ID-stray -O json > lost.jsonl",
      "  bin/milena produce orders --input json lost.jsonl",
      "",
      "Exit codes: 0 success, 1 corrupt bytes were skipped, 3 no segment files."
    })
public final class DumpCommand implements Callable<Integer> {
  private static final RecordFormat TEXT = RecordFormat.template("%o\t%I\t%k\t%s\n", "null");

  @Parameters(paramLabel = "PATH", description = "The directory of a log, or one .log file in it.")
  private Path path = Path.of("");

  @Option(names = "--from", paramLabel = "OFFSET", description = "The first offset to print.")
  private long firstOffset;

  @Option(names = "--to", paramLabel = "OFFSET", description = "The last offset to print.")
  private long lastOffset = Long.MAX_VALUE;

  @Option(
      names = "--uncommitted",
      description = "Include transactions that were aborted, or whose outcome is not in the files.")
  private boolean includesUncommitted;

  @Mixin private Output output = new Output();

  private final OutputStream out;
  private long omitted;

  public DumpCommand() {
    this(new BufferedOutputStream(new FileOutputStream(FileDescriptor.out)));
  }

  DumpCommand(OutputStream out) {
    this.out = out;
  }

  @Override
  public Integer call() throws IOException {
    Path named = path.toRealPath();
    Path directory = Files.isDirectory(named) ? named : Objects.requireNonNull(named.getParent());
    List<Path> files =
        LogFiles.names(directory).stream()
            .filter(name -> name.endsWith(LogFiles.LOG) && LogFiles.offsetOf(name) >= 0)
            .sorted()
            .map(directory::resolve)
            .filter(file -> file.startsWith(named))
            .toList();
    if (files.isEmpty()) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          path + " is neither a segment file (OFFSET.log) nor a directory that has any");
    }
    TopicPartition partition = partitionOf(String.valueOf(directory.getFileName()));
    boolean isIntact =
        new StoredBatches(files)
            .forEach((batch, isCommitted) -> print(partition, batch, isCommitted), output::warning);
    out.flush();
    if (LogCheck.awaitsReplay(directory)) {
      output.warning(
          "the machine may have crashed, so the journal may have later records: start the node, or"
              + " run 'bin/milena log repair' first");
    }
    if (omitted > 0) {
      output.warning(
          "omitted %d record(s) of transactions that have no commit marker here: --uncommitted includes them"
              .formatted(omitted));
    }
    return isIntact ? ExitCode.OK : ExitCode.FAILURE;
  }

  private static TopicPartition partitionOf(String directory) {
    return Optional.ofNullable(LogFiles.partitionOf(directory, LogFiles.STRAY_DIRECTORY))
        .or(() -> Optional.ofNullable(LogFiles.partitionOf(directory, LogFiles.EXPIRING_DIRECTORY)))
        .or(() -> Optional.ofNullable(LogFiles.partitionOf(directory)))
        .orElseThrow(() ->
            CliException.usage(
                "the partition is unknown: copy the files to a directory named TOPIC-PARTITION"));
  }

  private void print(TopicPartition partition, RecordBatch batch, boolean isCommitted)
      throws IOException {
    RecordFormat format = output.isJson() ? RecordFormat.json() : TEXT;
    for (Record record : batch) {
      if (record.offset() < firstOffset || record.offset() > lastOffset) {
        continue;
      }
      if (isCommitted || includesUncommitted) {
        format.write(asConsumed(partition, batch, record), out);
      } else {
        omitted++;
      }
    }
  }

  private static ConsumerRecord<byte[], byte[]> asConsumed(
      TopicPartition partition, RecordBatch batch, Record record) {
    return new ConsumerRecord<>(
        partition.topic(),
        partition.partition(),
        record.offset(),
        record.timestamp(),
        batch.timestampType(),
        record.keySize(),
        record.valueSize(),
        Utils.toNullableArray(record.key()),
        Utils.toNullableArray(record.value()),
        new RecordHeaders(record.headers()),
        Optional.empty());
  }
}
