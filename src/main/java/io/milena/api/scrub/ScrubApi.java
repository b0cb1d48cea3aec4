package io.milena.api.scrub;

import io.milena.api.peer.JsonFrames;
import io.milena.network.handler.Caller;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.MalformedFrameException;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.handler.PrivateResponse;
import io.milena.network.handler.SingleVersionApi;
import io.milena.network.peer.PrivateClient;
import io.milena.replication.actor.scrub.ScrubStatus;
import io.milena.replication.actor.scrub.Scrubber;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.jspecify.annotations.Nullable;

/**
 * SCRUB: returns the progress of scrubbing on this node for {@code bin/milena scrub}, which needs
 * DESCRIBE on the cluster. Starting a pass needs ALTER.
 */
public final class ScrubApi extends SingleVersionApi {

  private static final short VERSION = 0;

  private record Request(boolean start) {}

  /** Has either the status, or the reason why the request was denied. */
  private record Response(@Nullable ScrubStatus status, @Nullable String denial) {}

  private final Scrubber scrubber;

  public ScrubApi(Scrubber scrubber) {
    super(PrivateApiKeys.SCRUB, "SCRUB", VERSION, AccessLevel.USER);
    this.scrubber = scrubber;
  }

  /**
   * Sends the request to a node.
   *
   * @param start whether to start a pass first
   * @throws ClusterAuthorizationException if the caller lacks the permission
   */
  public static ScrubStatus call(
      PrivateClient client, InetSocketAddress node, boolean start, int timeoutMs)
      throws IOException {
    ByteBuffer request = ByteBuffer.wrap(JsonFrames.encode(new Request(start)));
    Response response =
        JsonFrames.response(
            client.call(node, PrivateApiKeys.SCRUB, VERSION, request, timeoutMs), Response.class);
    ScrubStatus status = response.status();
    if (status == null) {
      throw new ClusterAuthorizationException(response.denial());
    }
    return status;
  }

  @Override
  public CompletionStage<? extends PrivateResponse> handle(
      ConnectionContext context, short version, ByteBuffer body) throws MalformedFrameException {
    Response response = respond((Caller) context, JsonFrames.request(body, Request.class));
    return CompletableFuture.completedStage(PrivateResponse.of(JsonFrames.encode(response)));
  }

  private Response respond(Caller caller, Request request) {
    try {
      caller.requireOnCluster(request.start() ? AclOperation.ALTER : AclOperation.DESCRIBE);
    } catch (AuthorizationException denied) {
      return new Response(null, denied.getMessage());
    }
    if (request.start()) {
      scrubber.requestPass();
    }
    return new Response(scrubber.status(), null);
  }
}
