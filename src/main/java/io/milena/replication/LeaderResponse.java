package io.milena.replication;

import io.milena.storage.segment.CompactionState;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * A leader's response to a follower's fetch; see {@link Replica#onLeaderResponse}. Responses can be
 * delayed or duplicated, so the follower drops any that do not match its current position and
 * epoch.
 *
 * @param leaderEpoch the leader's epoch
 * @param fetchOffset the requested offset, which was the follower's log end offset
 * @param lastFetchedEpoch the latest epoch in the follower's log at the time of the request, or -1
 * @param error NONE, or OFFSET_OUT_OF_RANGE if the fetch offset is below the leader's log start
 *     offset. A response with any other error is ignored.
 * @param highWatermark the leader's high watermark (exclusive)
 * @param logStartOffset the leader's log start offset
 * @param deletedOffset the leader's {@link io.milena.storage.segment.LogView#deletedOffset}
 * @param diverging where the logs diverge, or null if they match; a diverging response has no
 *     records
 * @param compaction which records the leader's log may lack; may be {@link CompactionState#NONE} if
 *     the fetch offset is not below its compacted offset
 * @param records the batches from the fetch offset up to at most the leader's log end offset,
 *     possibly none; a partial last batch is ignored
 */
public record LeaderResponse(
    int leaderEpoch,
    long fetchOffset,
    int lastFetchedEpoch,
    Errors error,
    long highWatermark,
    long logStartOffset,
    long deletedOffset,
    @Nullable DivergingEpoch diverging,
    CompactionState compaction,
    MemoryRecords records) {}
