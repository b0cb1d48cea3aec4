package io.milena.storage;

import io.milena.common.files.PageCache;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.manifest.LogManifest;
import io.milena.storage.manifest.ManifestEvent;
import io.milena.storage.manifest.ManifestEvent.Compacted;
import io.milena.storage.manifest.ManifestEvent.EpochStarted;
import io.milena.storage.manifest.ManifestEvent.TruncationStarted;
import io.milena.storage.manifest.ManifestFile;
import io.milena.storage.manifest.ManifestWrite;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.LogFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/**
 * Reads and forges the manifests and checkpoints of logs that are not open. A forged corruption
 * leaves no evidence, so simulations can test what the other replicas do about it.
 */
public final class ForgedLogs {

  private ForgedLogs() {}

  /** Gives all batches of a leader epoch another one, which must keep the epochs in order. */
  public static void changeEpoch(Path directory, int epoch, int forgedEpoch) throws IOException {
    for (Path file : segments(directory)) {
      ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
      for (int at = 0; at < bytes.limit(); at += BatchLayout.sizeBytes(bytes, at)) {
        if (bytes.getInt(at + BatchLayout.LEADER_EPOCH) == epoch) {
          bytes.putInt(at + BatchLayout.LEADER_EPOCH, forgedEpoch);
        }
      }
      Files.write(file, bytes.array());
    }
    LogManifest old = manifest(directory);
    write(
        directory,
        old.topicId(),
        old.partition(),
        old.events().stream()
            .map(event ->
                event instanceof EpochStarted(int started, long offset) && started == epoch
                    ? new EpochStarted(forgedEpoch, offset)
                    : event)
            .toList());
  }

  /** Replaces the topic ID. */
  public static void changeTopicId(Path directory, Uuid forgedId) throws IOException {
    LogManifest old = manifest(directory);
    write(directory, forgedId, old.partition(), old.events());
  }

  /** Raises the base offset of the last batch, and records the gap as the result of compaction. */
  public static void moveLastBatch(Path directory, int distance) throws IOException {
    for (Path file : segments(directory).reversed()) {
      ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
      int last = -1;
      for (int at = 0; at < bytes.limit(); at += BatchLayout.sizeBytes(bytes, at)) {
        last = at;
      }
      if (last < 0) {
        Files.delete(file); // The moved batch would overlap an empty active segment.
        continue;
      }
      long offset = BatchLayout.baseOffset(bytes, last) + distance;
      Files.write(file, bytes.putLong(last, offset).array());
      append(
          directory, TruncationStarted.EVERYTHING, new Compacted(CompactionState.of(offset, 0, 0)));
      return;
    }
  }

  private static List<Path> segments(Path directory) throws IOException {
    return LogFiles.names(directory).stream()
        .filter(name -> name.endsWith(LogFiles.LOG))
        .sorted()
        .map(directory::resolve)
        .toList();
  }

  /** Reads the manifest of a log, or returns an empty one if there is none. */
  public static LogManifest manifest(Path directory) throws IOException {
    ManifestFile.Content stored = ManifestFile.read(directory);
    return stored == null ? new LogManifest(Uuid.ZERO_UUID, 0) : stored.manifest();
  }

  /** Adds events to the manifest of a log. */
  public static void append(Path directory, ManifestEvent... events) throws IOException {
    LogManifest old = manifest(directory);
    write(
        directory,
        old.topicId(),
        old.partition(),
        Stream.concat(old.events().stream(), Stream.of(events)).toList());
  }

  /** Creates or replaces the manifest of a log. */
  public static void write(Path directory, Uuid topicId, int partition, List<ManifestEvent> events)
      throws IOException {
    ManifestFile.Content old = ManifestFile.read(directory);
    ManifestFile.create(
            directory, new LogManifest(topicId, partition), old == null ? 1 : old.number())
        .persist(ManifestWrite.required(events))
        .run();
  }

  /** Returns the entry of a log in the checkpoint of its log directory. */
  public static Checkpoint.Entry checkpointOf(Path directory) throws IOException {
    return Checkpoint.read(directory.getParent())
        .logs()
        .getOrDefault(keyOf(directory), Checkpoint.Entry.NONE);
  }

  /** Sets the checkpointed recovery point of a log. */
  public static void setRecoveryPoint(Path directory, long offset) throws IOException {
    Checkpoint checkpoint = Checkpoint.read(directory.getParent());
    var logs = new HashMap<>(checkpoint.logs());
    logs.put(keyOf(directory), withRecoveryPoint(checkpointOf(directory), offset));
    Checkpoint.write(directory.getParent(), checkpoint.lastRun(), logs);
  }

  /** Makes a log directory look as if its node had been killed before it flushed anything. */
  public static void forgetFlushes(Path logDirectory) throws IOException {
    var logs = new HashMap<>(Checkpoint.read(logDirectory).logs());
    logs.replaceAll((_, entry) -> withRecoveryPoint(entry, 0));
    Checkpoint.write(
        logDirectory, new Checkpoint.Run(PageCache.id(logDirectory).orElse(""), false), logs);
  }

  /** Makes a log directory look as if its machine had rebooted since the last run. */
  public static void changeBootId(Path logDirectory) throws IOException {
    Checkpoint.writeHeader(
        logDirectory,
        new Checkpoint.Run("an earlier boot", Checkpoint.read(logDirectory).lastRun().isClean()));
  }

  private static Checkpoint.Entry withRecoveryPoint(Checkpoint.Entry entry, long offset) {
    return new Checkpoint.Entry(offset, 0, entry.highWatermark(), entry.highWatermarkEpoch());
  }

  private static Checkpoint.Key keyOf(Path directory) throws IOException {
    LogManifest manifest = manifest(directory);
    return new Checkpoint.Key(manifest.topicId(), manifest.partition());
  }
}
