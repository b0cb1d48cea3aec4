package io.milena.storage;

import io.milena.storage.batch.BatchLayout;
import io.milena.storage.recovery.LogManifest;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.LogFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.Uuid;

/**
 * Corrupts a log that is not open together with all evidence of the corruption, so that the log
 * trusts the result. Simulations use this to test what the other replicas do about it.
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
    deleteManifest(directory);
  }

  /** Replaces every copy of the topic ID. */
  public static void changeTopicId(Path directory, Uuid forgedId) throws IOException {
    PartitionMetadataFile.write(directory, forgedId);
    deleteManifest(directory);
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
      CompactionStateFile.write(directory, CompactionState.of(offset, 0, 0));
      deleteManifest(directory);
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

  private static void deleteManifest(Path directory) throws IOException {
    Files.deleteIfExists(directory.resolve(LogManifest.NAME));
    Files.deleteIfExists(directory.resolve(LogManifest.RECENT_EPOCHS));
  }
}
