package io.milena.share.state;

import io.milena.broker.coordinator.CoordinatorRequest;
import io.milena.broker.monitor.share.SkipCounts;
import io.milena.share.SharePartitionKey;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;

/** A request to the share state coordinator; see {@link ShareStateStore} for the semantics. */
public sealed interface ShareStateRequest extends CoordinatorRequest<ShareStateResponse> {

  SharePartitionKey partition();

  @Override
  default String key() {
    return partition().coordinatorKey();
  }

  @Override
  default ShareStateResponse errorResponse(Errors error) {
    return ShareStateResponse.of(error);
  }

  /**
   * Initializes, resets or deletes the state.
   *
   * @param startOffset the new start offset, or {@link ShareState#NO_OFFSET} to delete the state
   * @param keepsExisting whether existing state is left as it is
   * @param metadataIndex an index of the metadata log at which the topic had been created
   */
  record Replace(
      SharePartitionKey partition,
      int stateEpoch,
      long startOffset,
      boolean keepsExisting,
      long metadataIndex)
      implements ShareStateRequest {}

  /** Fences earlier writers, drops the state of truncated records, and reads the rest. */
  record Open(SharePartitionKey partition, int leaderEpoch, LogHistory log)
      implements ShareStateRequest {}

  /**
   * Changes the state.
   *
   * @param leaderEpoch that of {@link Open}, or a later one of the same leader
   * @param writerEpoch the value from the response to {@link Open}
   * @param sequence numbers the writer's writes from 1, so that retries are recognized
   * @param requiresSync whether the in-sync replicas must flush the change
   */
  record Write(
      SharePartitionKey partition,
      int leaderEpoch,
      int stateEpoch,
      int writerEpoch,
      long sequence,
      long startOffset,
      List<StateRange> ranges,
      SkipCounts skipped,
      boolean requiresSync)
      implements ShareStateRequest {}

  /** Reads the summary and the ranges, without fencing the writer. */
  record Read(SharePartitionKey partition) implements ShareStateRequest {}

  /** Reads the summary. */
  record Summarize(SharePartitionKey partition) implements ShareStateRequest {}
}
