package io.milena.wire.schema;

import io.milena.log.batch.AppendOrigin;
import io.milena.log.batch.AppendOutcome;
import io.milena.log.batch.BatchLayout;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaDirectory;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.wire.handler.ConnectionContext;
import io.milena.wire.handler.MalformedFrameException;
import io.milena.wire.handler.PrivateAnswer;
import io.milena.wire.handler.PrivateApi;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * SCHEMA_APPEND: appends records to the log of the schema registry, provided that it ends where the
 * asking node has read to. So whatever that node decided by is all there is.
 *
 * <pre>
 * request   int64 log end offset that is expected | record batch
 * answer    int16 error | int64 log end offset
 * </pre>
 *
 * <p>The error is OFFSET_OUT_OF_RANGE where the log ends elsewhere: read up to there, and decide
 * anew. After NONE every in-sync replica has flushed the records. Otherwise a power failure could
 * cause a schema ID to be assigned again while durable records still refer to it.
 */
final class SchemaAppendApi implements PrivateApi {

  static final short VERSION = 0;
  static final int TIMEOUT_MS = 10_000;

  private static final short ALL_IN_SYNC_REPLICAS = -1;

  private final ReplicaDirectory replicas;

  /** The last append: the next one begins when it is done. */
  private CompletableFuture<?> last = CompletableFuture.completedFuture(null);

  /** What became of a request. */
  record Outcome(Errors error, long endOffset) {
    static final int BYTES = Short.BYTES + Long.BYTES;

    byte[] toBytes() {
      return ByteBuffer.allocate(BYTES).putShort(error.code()).putLong(endOffset).array();
    }

    static Outcome of(ByteBuffer answer) {
      return new Outcome(Errors.forCode(answer.getShort()), answer.getLong());
    }
  }

  SchemaAppendApi(ReplicaDirectory replicas) {
    this.replicas = replicas;
  }

  /** The body of a request. */
  static ByteBuffer request(long expectedEnd, MemoryRecords records) {
    return ByteBuffer.allocate(Long.BYTES + records.sizeInBytes())
        .putLong(expectedEnd)
        .put(records.buffer().duplicate())
        .flip();
  }

  @Override
  public short key() {
    return SCHEMA_APPEND;
  }

  @Override
  public String name() {
    return "SCHEMA_APPEND";
  }

  @Override
  public short minVersion() {
    return VERSION;
  }

  @Override
  public short maxVersion() {
    return VERSION;
  }

  @Override
  public CompletionStage<? extends PrivateAnswer> handle(
      ConnectionContext context, short version, ByteBuffer body) throws MalformedFrameException {
    if (body.remaining() <= Long.BYTES) {
      throw new MalformedFrameException("no records for the schema registry");
    }
    long expectedEnd = body.getLong();
    ByteBuffer batch = ByteBuffer.allocate(body.remaining()).put(body).flip();
    return inTurn(expectedEnd, MemoryRecords.readableRecords(batch))
        .thenApply(outcome -> PrivateAnswer.of(outcome.toBytes()));
  }

  synchronized CompletableFuture<Outcome> inTurn(long expectedEnd, MemoryRecords records) {
    CompletableFuture<Outcome> next =
        last.handle((_, _) -> null).thenCompose(_ -> append(expectedEnd, records));
    last = next;
    return next;
  }

  private CompletionStage<Outcome> append(long expectedEnd, MemoryRecords records) {
    Replica replica = replicas.find(SchemaLog.PARTITION);
    if (replica == null || replica.view().role() != ReplicaRole.LEADER) {
      return CompletableFuture.completedFuture(new Outcome(Errors.NOT_LEADER_OR_FOLLOWER, -1));
    }
    ReplicaView view = replica.view();
    long end = view.log().logEndOffset();
    if (end != expectedEnd) {
      return CompletableFuture.completedFuture(new Outcome(Errors.OFFSET_OUT_OF_RANGE, end));
    }
    return replica
        .append(
            BatchLayout.requireSync(records),
            view.leaderEpoch(),
            AppendOrigin.COORDINATOR,
            ALL_IN_SYNC_REPLICAS,
            TIMEOUT_MS)
        .thenApply(outcome ->
            switch (outcome) {
              case AppendOutcome.Appended done ->
                  // A producer of the topic's own may have come in between.
                  new Outcome(
                      done.baseOffset() == expectedEnd ? Errors.NONE : Errors.OFFSET_OUT_OF_RANGE,
                      done.lastOffset() + 1);
              case AppendOutcome.Rejected refused -> new Outcome(refused.error(), -1);
              case AppendOutcome.Duplicate _, AppendOutcome.Unverified _ ->
                  new Outcome(Errors.UNKNOWN_SERVER_ERROR, -1);
            });
  }
}
