package io.milena.storage.compaction;

import java.nio.file.Path;

/**
 * A segment as input to compaction. All segments are used for planning; only sealed ones are read.
 *
 * @param baseOffset the base offset of the segment
 * @param logFile the segment's log file
 * @param sizeBytes the size of the log file
 * @param firstTimestampMs the timestamp of the first batch, or -1 if there is none
 * @param largestTimestampMs the largest record timestamp, or the file's modification time if no
 *     record has one
 */
public record CompactionSource(
    long baseOffset, Path logFile, int sizeBytes, long firstTimestampMs, long largestTimestampMs) {}
