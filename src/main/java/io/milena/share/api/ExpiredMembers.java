package io.milena.share.api;

import io.milena.broker.group.share.ReleaseLocks;
import io.milena.broker.peer.PeerCalls;
import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import io.milena.common.UnreadableBytesException;
import io.milena.metadata.command.MetadataService;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.MalformedFrameException;
import io.milena.network.handler.PrivateApi;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.handler.PrivateResponse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends and handles SHARE_MEMBERS_EXPIRED, with which a group coordinator ends the share sessions
 * of unresponsive members on all nodes. The request has the group ID and a list of member IDs, in
 * the encoding of {@link BytesWriter}. The response is empty. This class is thread-safe.
 */
public final class ExpiredMembers implements PrivateApi {

  private static final Logger LOG = LoggerFactory.getLogger(ExpiredMembers.class);
  private static final short VERSION = 0;
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final int nodeId;
  private final MetadataService metadata;
  private final PeerCalls peers;
  private volatile Consumer<ReleaseLocks> local = _ -> {};

  public ExpiredMembers(int nodeId, MetadataService metadata, PeerCalls peers) {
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
    BytesWriter out = new BytesWriter();
    out.string(expiry.groupId());
    out.list(expiry.memberIds(), out::string);
    byte[] body = out.toByteArray();
    for (int node : metadata.image().nodes().keySet()) {
      if (node != nodeId) {
        var _ =
            peers
                .call(node, key(), VERSION, ByteBuffer.wrap(body), TIMEOUT)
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
  public short key() {
    return PrivateApiKeys.SHARE_MEMBERS_EXPIRED;
  }

  @Override
  public String name() {
    return "SHARE_MEMBERS_EXPIRED";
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
  public CompletionStage<PrivateResponse> handle(
      ConnectionContext context, short version, ByteBuffer body) throws MalformedFrameException {
    byte[] bytes = new byte[body.remaining()];
    body.get(bytes);
    BytesReader in = new BytesReader(bytes, "The SHARE_MEMBERS_EXPIRED request");
    try {
      local.accept(in.readFully(() -> new ReleaseLocks(in.string(), in.list(in::string))));
    } catch (UnreadableBytesException malformed) {
      throw new MalformedFrameException(String.valueOf(malformed.getMessage()));
    }
    return CompletableFuture.completedFuture(PrivateResponse.of(new byte[0]));
  }
}
