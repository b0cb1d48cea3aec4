package io.milena.share.api;

import io.milena.broker.peer.PeerCalls;
import io.milena.metadata.command.MetadataService;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApi.AccessLevel;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Empty;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import io.milena.share.group.ReleaseLocks;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends and handles SHARE_MEMBERS_EXPIRED, with which a group coordinator ends the share sessions
 * of unresponsive members on all nodes. This class is thread-safe.
 */
public final class ExpiredMembers extends RpcHandler<ReleaseLocks, Empty> {

  public static final Rpc<ReleaseLocks, Empty> RPC =
      Rpc.of(
          PrivateApiKeys.SHARE_MEMBERS_EXPIRED,
          "SHARE_MEMBERS_EXPIRED",
          AccessLevel.NODE,
          ReleaseLocks.class,
          Empty.class);

  private static final Logger LOG = LoggerFactory.getLogger(ExpiredMembers.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final int nodeId;
  private final MetadataService metadata;
  private final PeerCalls peers;
  private volatile Consumer<ReleaseLocks> local = _ -> {};

  public ExpiredMembers(int nodeId, MetadataService metadata, PeerCalls peers) {
    super(RPC);
    this.nodeId = nodeId;
    this.metadata = metadata;
    this.peers = peers;
  }

  /** Sets the action that ends the sessions on this node. */
  void onExpiry(Consumer<ReleaseLocks> action) {
    local = action;
  }

  /** Notifies all nodes. The future is complete at once, because no outcome changes anything. */
  public CompletableFuture<Void> announce(ReleaseLocks expiry) {
    local.accept(expiry);
    for (int node : metadata.image().nodes().keySet()) {
      if (node != nodeId) {
        var _ =
            peers
                .call(node, RPC, expiry, TIMEOUT)
                .whenComplete((_, failure) -> {
                  if (failure != null) {
                    LOG.debug("Cannot send {} to node {}: {}", expiry, node, failure.toString());
                  }
                });
      }
    }
    return CompletableFuture.completedFuture(null);
  }

  @Override
  protected CompletionStage<Empty> respond(ConnectionContext context, ReleaseLocks request) {
    local.accept(request);
    return CompletableFuture.completedStage(Empty.BODY);
  }
}
