package io.milena.replication.actor.replica;

import static io.milena.storage.manifest.LogStep.done;

import io.milena.replication.Leading;
import io.milena.storage.manifest.LogStep;
import io.milena.storage.segment.LogFailedException;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;

/** Executes the commands that only a leader accepts. {@link LeaderAppends} has its appends. */
final class LeaderCommands {

  private final ServedLog served;

  LeaderCommands(ServedLog served) {
    this.served = served;
  }

  /** See {@link ServingReplica#isSlow}. */
  boolean isSlow(ReplicaCommand.ToLeader command) {
    return switch (command) {
      case ReplicaCommand.AppendMirrored mirrored ->
          served.core.isFsync()
              && mirrored.append().logStartOffset() > served.log.view().deletedOffset();
      case ReplicaCommand.RecordAgreedExpiry _ -> served.core.isFsync();
      default -> command instanceof ReplicaCommand.DeleteRecords;
    };
  }

  LogStep<Void> execute(Leading leading, ReplicaCommand.ToLeader command) {
    return switch (command) {
      case ReplicaCommand.FollowerFetched fetched -> onFollowerFetched(leading, fetched);
      case ReplicaCommand.AppendMirrored append -> onAppendMirrored(leading, append);
      case ReplicaCommand.DeleteRecords delete -> onDeleteRecords(leading, delete);
      case ReplicaCommand.RecordAgreedExpiry _ -> served.tryDeletion(leading::recordAgreedExpiry);
      case ReplicaCommand.Join(int epoch, int node, long nodeEpoch) -> {
        leading.join(epoch, node, nodeEpoch);
        yield done();
      }
      case ReplicaCommand.Withdraw(int epoch, int node) -> {
        if (leading.withdraw(epoch, node)) {
          served.onCommitted();
        }
        yield done();
      }
      case ReplicaCommand.Review(long sentNanos, long lagMaxNanos) -> {
        leading.review(sentNanos, served.nowNanos(), lagMaxNanos);
        yield done();
      }
      case ReplicaCommand.GetWaitsFor(var reply) -> {
        reply.complete(leading.waitsFor());
        yield done();
      }
      case ReplicaCommand.Isolated _ -> {
        served.core.rejectPendingAppends();
        yield done();
      }
    };
  }

  private LogStep<Void> onFollowerFetched(Leading leading, ReplicaCommand.FollowerFetched fetched) {
    if (served.core.onFollowerPosition(fetched.position())) {
      served.onCommitted();
    }
    if (!leading.hasUnrecordedExpiry()) {
      return done();
    }
    ReplicaCommand.ToLeader record = new ReplicaCommand.RecordAgreedExpiry();
    if (isSlow(record)) {
      served.self.tell(record);
      return done();
    }
    return execute(leading, record);
  }

  private LogStep<Void> onAppendMirrored(Leading leading, ReplicaCommand.AppendMirrored command) {
    long start = served.log.logStartOffset();
    long end = served.log.logEndOffset();
    CompletableFuture<Void> reply = command.reply();
    return LogStep.catching(
        LogFailedException.class,
        () ->
            leading
                .appendMirrored(command.append(), served.nowMs())
                .thenAccept(rejection -> {
                  served.logCopiedDeletion(start, end, "source");
                  served.onWritten();
                  rejection.ifPresentOrElse(
                      rejected ->
                          reply.completeExceptionally(
                              rejected.error().exception(rejected.message())),
                      () -> reply.complete(null));
                }),
        failure -> served.rejectCopy(reply, failure));
  }

  private LogStep<Void> onDeleteRecords(Leading leading, ReplicaCommand.DeleteRecords delete) {
    return LogStep.catching(
        LogFailedException.class,
        () ->
            leading
                .deleteRecords(delete.offset(), delete.reply())
                .thenAccept(isDeleted -> {
                  if (isDeleted) {
                    served.publish();
                    leading.completeDeletions();
                  }
                }),
        failure -> {
          failure.requireShortage();
          served.publish();
          delete
              .reply()
              .completeExceptionally(Errors.KAFKA_STORAGE_ERROR.exception(failure.getMessage()));
          return done();
        });
  }
}
