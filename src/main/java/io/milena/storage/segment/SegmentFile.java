package io.milena.storage.segment;

import java.util.OptionalLong;

/**
 * The part of a segment file that is visible to readers.
 *
 * @param baseOffset the base offset, which names the file
 * @param endOffset the exclusive end of the readable offsets
 * @param bytes the readable batches, which exclude records removed by DeleteRecords and records
 *     that consumers may not see yet
 * @param firstTimestampMs the largest timestamp of the first batch
 * @param newestTimestampMs the largest timestamp of all batches
 * @param tag a version tag that changes whenever the bytes change, through compaction, appends or
 *     truncation, and is stable across restarts
 * @param sealed whether the segment no longer receives appends
 * @param changedMs when a sealed file last changed, in epoch milliseconds. It is empty if the time
 *     does not identify the bytes because they are still growing or start within the file, or if
 *     the file system does not provide it.
 */
public record SegmentFile(
    long baseOffset,
    long endOffset,
    FileRegion bytes,
    long firstTimestampMs,
    long newestTimestampMs,
    String tag,
    boolean sealed,
    OptionalLong changedMs) {}
