package io.milena.schema.store;

import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.MalformedFrameException;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaDirectory;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.batch.BatchLayout;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * Handles SCHEMA_APPEND, a conditional append to the schema registry's log. It succeeds only if the
 * log end offset is the offset that the requesting node has read up to, which guarantees that the
 * node based its change on the entire log.
 *
 * <p>If the log end offset differs, the error is OFFSET_OUT_OF_RANGE, and the node must catch up
 * and compute the change again. NONE means that every in-sync replica has flushed the records.
 * Without the flush, a power failure could cause a schema ID to be assigned again while durable
 * records still refer to it.
 */
final class SchemaAppendApi extends RpcHandler<SchemaAppendApi.Request, SchemaAppendApi.Outcome> {

  public static final Rpc<Request, Outcome> RPC =
      Rpc.of(
          PrivateApiKeys.SCHEMA_APPEND,
          "SCHEMA_APPEND",
          AccessLevel.NODE,
          Request.class,
          Outcome.class);

  static final int TIMEOUT_MS = 10_000;

  private static final short ALL_IN_SYNC_REPLICAS = -1;

  private final ReplicaDirectory replicas;

  /** The most recent append. The next one starts when it completes. */
  private CompletableFuture<?> last = CompletableFuture.completedFuture(null);

  record Request(long expectedEnd, ByteBuffer batch) {}

  /** The result of a request. */
  record Outcome(Errors error, long endOffset) {}

  SchemaAppendApi(ReplicaDirectory replicas) {
    super(RPC);
    this.replicas = replicas;
  }

  @Override
  protected CompletionStage<Outcome> respond(ConnectionContext context, Request request)
      throws MalformedFrameException {
    if (!request.batch().hasRemaining()) {
      throw new MalformedFrameException("the SCHEMA_APPEND request contains no records");
    }
    return inTurn(request.expectedEnd(), MemoryRecords.readableRecords(request.batch()));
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
                  // An ordinary producer may have written to the topic in between.
                  new Outcome(
                      done.baseOffset() == expectedEnd ? Errors.NONE : Errors.OFFSET_OUT_OF_RANGE,
                      done.lastOffset() + 1);
              case AppendOutcome.Rejected rejected -> new Outcome(rejected.error(), -1);
              case AppendOutcome.Duplicate _, AppendOutcome.Unverified _ ->
                  new Outcome(Errors.UNKNOWN_SERVER_ERROR, -1);
            });
  }
}
