package io.milena.broker.scrub;

import io.milena.network.handler.Caller;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import io.milena.replication.actor.scrub.Losses;
import io.milena.replication.actor.scrub.ScrubStatus;
import io.milena.replication.actor.scrub.Scrubber;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.jspecify.annotations.Nullable;

/**
 * SCRUB: returns the progress of scrubbing on this node for {@code bin/milena scrub}, which needs
 * DESCRIBE on the cluster. Starting a pass, and showing or accepting a loss, need ALTER.
 */
public final class ScrubApi extends RpcHandler<ScrubApi.Request, ScrubApi.Response> {

  public static final Rpc<Request, Response> RPC =
      Rpc.of(PrivateApiKeys.SCRUB, "SCRUB", AccessLevel.USER, Request.class, Response.class);

  /**
   * Requests the status, and with {@code start} starts a pass first.
   *
   * @param lossesOf a partition whose losses are {@linkplain Losses#review reviewed}, or null
   * @param accepts whether to accept these losses
   */
  public record Request(boolean start, @Nullable TopicPartition lossesOf, boolean accepts) {}

  /**
   * The response.
   *
   * @param losses null unless they were requested from a node whose release supports that
   */
  public record Response(ScrubStatus status, Losses.@Nullable Report losses) {}

  private final Scrubber scrubber;

  public ScrubApi(Scrubber scrubber) {
    super(RPC);
    this.scrubber = scrubber;
  }

  @Override
  protected CompletionStage<Response> respond(ConnectionContext context, Request request) {
    TopicPartition partition = request.lossesOf();
    ((Caller) context)
        .requireOnCluster(
            request.start() || partition != null ? AclOperation.ALTER : AclOperation.DESCRIBE);
    if (request.start()) {
      scrubber.requestPass();
    }
    return partition == null
        ? CompletableFuture.completedStage(new Response(scrubber.status(), null))
        : scrubber
            .losses()
            .review(partition, request.accepts())
            .thenApply(report -> new Response(scrubber.status(), report));
  }
}
