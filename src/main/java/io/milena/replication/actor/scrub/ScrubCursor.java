package io.milena.replication.actor.scrub;

import io.milena.common.files.AtomicFileWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.kafka.common.TopicPartition;

/**
 * The durable position of the scrubber. A pass visits partitions in the order of topic name and
 * partition number, so that a restarted node continues where it stopped.
 *
 * @param startedMs when the current or last pass started, or 0
 * @param completedMs when a pass last completed, or 0
 * @param isRunning whether a pass is in progress
 * @param isRequested whether an operator started that pass
 * @param partition the partition to verify next; its topic is empty at the start of a pass
 * @param offset the offset to verify next in that partition
 * @param bytes the bytes that the pass has verified
 * @param skipped the replicas and segments that the pass could not verify
 */
record ScrubCursor(
    long startedMs,
    long completedMs,
    boolean isRunning,
    boolean isRequested,
    TopicPartition partition,
    long offset,
    long bytes,
    int skipped) {

  private static final TopicPartition FIRST = new TopicPartition("", 0);
  private static final String VERSION = "0";
  private static final int FIELDS = 10;

  /** The cursor of a node that has never been scrubbed. */
  static final ScrubCursor NONE = new ScrubCursor(0, 0, false, false, FIRST, 0, 0, 0);

  ScrubCursor started(long nowMs, boolean byOperator) {
    return new ScrubCursor(nowMs, completedMs, true, byOperator, FIRST, 0, 0, 0);
  }

  ScrubCursor advanced(TopicPartition next, long nextOffset, long moreBytes, int moreSkipped) {
    return new ScrubCursor(
        startedMs,
        completedMs,
        true,
        isRequested,
        next,
        nextOffset,
        bytes + moreBytes,
        skipped + moreSkipped);
  }

  ScrubCursor completed(long nowMs) {
    return new ScrubCursor(startedMs, nowMs, false, false, FIRST, 0, bytes, skipped);
  }

  /**
   * Reads a cursor, or returns {@link #NONE} if the file does not exist.
   *
   * @throws IOException if the file is unreadable or malformed
   */
  static ScrubCursor read(Path file) throws IOException {
    if (!Files.exists(file)) {
      return NONE;
    }
    String[] fields = Files.readString(file).strip().split("\n", -1);
    if (fields.length != FIELDS || !fields[0].equals(VERSION)) {
      throw new IOException(file + " has an unknown format");
    }
    try {
      return new ScrubCursor(
          Long.parseLong(fields[1]),
          Long.parseLong(fields[2]),
          Boolean.parseBoolean(fields[3]),
          Boolean.parseBoolean(fields[4]),
          new TopicPartition(fields[5], Integer.parseInt(fields[6])),
          Long.parseLong(fields[7]),
          Long.parseLong(fields[8]),
          Integer.parseInt(fields[9]));
    } catch (NumberFormatException malformed) {
      throw new IOException(file + " is malformed", malformed);
    }
  }

  /** Writes the format version and then the fields, one per line. */
  void write(Path file) throws IOException {
    AtomicFileWriter.write(
        file,
        String.join(
            "\n",
            VERSION,
            Long.toString(startedMs),
            Long.toString(completedMs),
            Boolean.toString(isRunning),
            Boolean.toString(isRequested),
            partition.topic(),
            Integer.toString(partition.partition()),
            Long.toString(offset),
            Long.toString(bytes),
            skipped + "\n"));
  }
}
