package io.milena.replication.actor.replica;

import io.milena.metadata.image.tier.TierPointer;
import io.milena.replication.ExpiringLog;
import io.milena.replication.RemoteLogs;
import io.milena.replication.ReplicaView;
import io.milena.storage.Retention;
import io.milena.storage.batch.LogConfig;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/** Gives the built-in retention access to a replica. */
public record ReplicaExpiry(ReplicaHandle replica) implements ExpiringLog {

  /** The limit that the log message of a deletion names. */
  static final String LIMIT = "the built-in retention";

  @Override
  public TopicPartition partition() {
    return replica.partition();
  }

  @Override
  public Uuid topicId() {
    return replica.topicId();
  }

  @Override
  public ReplicaView view() {
    return replica.view();
  }

  @Override
  public long startOffset() {
    return replica.clientView().log().logStartOffset();
  }

  @Override
  public boolean hasBuiltInRetention() {
    LogConfig config = replica.config().log();
    return config.delete() && config.isRetentionBuiltIn();
  }

  @Override
  public long datedBefore(long timeMs, long bound) throws IOException {
    if (!isReadable()) {
      return startOffset();
    }
    // The pointer is read after the view, so it covers whatever this node had deleted by then.
    ReplicaView view = view();
    TierPointer pointer = replica.tierPointer();
    if (!pointer.tiered()) {
      return Retention.datedBefore(view.log(), timeMs, bound);
    }
    RemoteLogs remote = replica.remote();
    long offset =
        remote == null ? pointer.startOffset() : remote.datedBefore(pointer, timeMs, bound);
    if (offset < pointer.endOffset()) {
      return offset;
    }
    long local = Retention.datedBefore(view.log(), timeMs, bound);
    return local <= bound ? Math.max(offset, local) : offset;
  }

  @Override
  public long writtenBefore(long timeMs) {
    ReplicaView view = view();
    try {
      long offset =
          isReadable() ? Retention.writtenBefore(view.log(), timeMs, view.highWatermark()) : 0;
      return offset > view.log().logStartOffset() ? offset : 0;
    } catch (IOException _) {
      return 0; // The file has just been deleted, or the replica is about to report the fault.
    }
  }

  /** A disk that hangs must not stop the retention of the others. */
  private boolean isReadable() {
    return replica.isServing() && replica.stalledDirectory() == null;
  }

  @Override
  public long uploadedBefore(long timeMs, long from, long bound) throws IOException {
    TierPointer pointer = replica.tierPointer();
    RemoteLogs remote = replica.remote();
    return pointer.tiered() && remote != null
        ? remote.uploadedBefore(pointer, timeMs, from, bound)
        : from;
  }

  @Override
  public CompletionStage<?> expire(int leaderEpoch, long offset) {
    RemoteLogs remote = replica.remote();
    if (remote != null && replica.tierPointer().tiered() && hasBuiltInRetention()) {
      long start = startOffset();
      return remote
          .deleteRecords(replica, leaderEpoch, offset)
          .thenRun(() -> {
            Retention.logDeletion(partition(), start, offset, LIMIT);
            replica.followTierStart();
          });
    }
    CompletableFuture<Void> done = new CompletableFuture<>();
    if (!replica.tell(new ReplicaCommand.Expire(leaderEpoch, offset, done))) {
      done.complete(null);
    }
    return done;
  }
}
