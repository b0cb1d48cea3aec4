package io.milena.broker.scrub;

import io.milena.network.handler.Caller;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import io.milena.replication.actor.scrub.ScrubStatus;
import io.milena.replication.actor.scrub.Scrubber;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.acl.AclOperation;

/**
 * SCRUB: returns the progress of scrubbing on this node for {@code bin/milena scrub}, which needs
 * DESCRIBE on the cluster. Starting a pass needs ALTER.
 */
public final class ScrubApi extends RpcHandler<ScrubApi.Request, ScrubApi.Response> {

  public static final Rpc<Request, Response> RPC =
      Rpc.of(PrivateApiKeys.SCRUB, "SCRUB", AccessLevel.USER, Request.class, Response.class);

  /** Requests the status, and with {@code start} starts a pass first. */
  public record Request(boolean start) {}

  public record Response(ScrubStatus status) {}

  private final Scrubber scrubber;

  public ScrubApi(Scrubber scrubber) {
    super(RPC);
    this.scrubber = scrubber;
  }

  @Override
  protected CompletionStage<Response> respond(ConnectionContext context, Request request) {
    ((Caller) context)
        .requireOnCluster(request.start() ? AclOperation.ALTER : AclOperation.DESCRIBE);
    if (request.start()) {
      scrubber.requestPass();
    }
    return CompletableFuture.completedStage(new Response(scrubber.status()));
  }
}
