package io.milena.storage.check;

import static java.util.Objects.requireNonNull;

import io.milena.common.Clock;
import io.milena.common.files.AtomicFileWriter;
import io.milena.storage.Checkpoint;
import io.milena.storage.PartitionLog;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.check.LogCondition.Finding;
import io.milena.storage.check.LogCondition.Kind;
import io.milena.storage.journal.Journal;
import io.milena.storage.manifest.LogManifest;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/**
 * Repairs a log that is not open. It deletes corrupt indexes and producer snapshots, which the next
 * startup rebuilds from the records, and optionally truncates the log at the first corrupt batch.
 * The truncated records are quarantined, because an outdated manifest can make valid ones seem
 * corrupt.
 */
public final class LogRepair {

  /** The topic's settings are unknown here. None of these makes the log forget anything. */
  private static final LogConfig CONFIG =
      LogConfig.of(Map.of(LogConfig.PRODUCER_EXPIRATION_CONFIG, String.valueOf(Long.MAX_VALUE)));

  private LogRepair() {}

  /**
   * Adds the records that only the journals of their log directories have to logs. This must
   * precede the check for a {@link #repair}.
   *
   * @throws LogFailedException if a segment cannot be written
   */
  public static void replayJournals(List<Path> logs) {
    Map<Path, Journal> journals = new HashMap<>();
    for (Path log : logs) {
      try {
        var _ =
            journals.computeIfAbsent(log.toAbsolutePath().getParent(), Journal::new).restore(log);
      } catch (IOException e) {
        throw LogFailedException.of(log, "replaying the journal", e);
      }
    }
  }

  /**
   * Repairs the problems that a check has found.
   *
   * @param found the result of a {@link LogCheck} that has just run
   * @param truncate whether the log may be truncated, which removes all records from {@link
   *     LogCondition#endOffset()} on; otherwise corrupt records are left in place
   * @return one sentence for each action taken
   * @throws LogFailedException if a file cannot be modified
   */
  public static List<String> repair(LogCondition found, boolean truncate) {
    List<String> done = new ArrayList<>();
    Path directory = found.directory();
    try {
      for (Finding finding : found.findings()) {
        if (finding.kind() == Kind.SIDE_FILE
            && Files.deleteIfExists(directory.resolve(finding.file()))) {
          done.add("removed " + finding.file() + ": the next startup rebuilds it from the records");
        }
      }
      if (truncate && found.has(Kind.CORRUPT)) {
        done.addAll(truncate(directory, found.endOffset()));
      }
      AtomicFileWriter.syncDirectory(directory);
      return done;
    } catch (IOException e) {
      throw LogFailedException.of(directory, "repairing it", e);
    }
  }

  private static List<String> truncate(Path directory, long offset) throws IOException {
    Path parent = requireNonNull(directory.getParent());
    Checkpoint checkpoint = Checkpoint.read(parent);
    LogManifest manifest = LogCheck.validManifest(directory);
    if (manifest == null) {
      throw LogFailedException.corrupt(
          directory,
          "it has no valid manifest. Start the node once, which rebuilds it, and then repeat this"
              + " command");
    }
    String name = String.valueOf(directory.getFileName());
    TopicPartition named = LogFiles.partitionOf(name); // A copy of a log can have any name.
    Checkpoint.Key key = new Checkpoint.Key(manifest.topicId(), manifest.partition());
    // The whole log is scanned, as in the check, so that the truncation finds the corrupt batch.
    OpenState state =
        new OpenState(0, 0, false, checkpoint.openState(key, directory).mayHaveLostUnflushed(), -1);
    PartitionLog log =
        PartitionLog.open(
                directory,
                new TopicPartition(named == null ? name : named.topic(), manifest.partition()),
                manifest.topicId(),
                CONFIG,
                Clock.system(),
                state)
            .log();
    Optional<Path> quarantine;
    try {
      quarantine = log.quarantineAndTruncate(offset).run();
      log.close();
    } finally {
      log.discard();
    }
    // Otherwise the next startup would report the truncated records as lost.
    long end = log.logEndOffset();
    Map<Checkpoint.Key, Checkpoint.Entry> logs = new HashMap<>(checkpoint.logs());
    Checkpoint.Entry old = logs.get(key);
    if (named != null && old != null) {
      long committed = Math.min(old.highWatermark(), end);
      logs.put(
          key,
          new Checkpoint.Entry(
              end,
              old.manifestNumber(),
              committed,
              committed == old.highWatermark() ? old.highWatermarkEpoch() : -1));
      Checkpoint.write(parent, checkpoint.lastRun(), logs);
    }
    return Stream.concat(
            Stream.of("truncated the log at offset " + end),
            quarantine.stream().map(path -> "quarantined the truncated records in " + path))
        .toList();
  }
}
