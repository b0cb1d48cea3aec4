package io.milena.replication;

import java.util.List;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * Batches that the leader of a mirror has fetched from the source of its link.
 *
 * @param leaderEpoch the epoch in which it fetched them, which must exceed their epochs
 * @param logEndOffset its log end offset at that time
 * @param runs consecutive batches from that offset on, without gaps; possibly none
 * @param logStartOffset the log start offset of the source, or 0 if that is not committed here yet
 */
public record MirrorAppend(
    int leaderEpoch, long logEndOffset, List<MemoryRecords> runs, long logStartOffset) {}
