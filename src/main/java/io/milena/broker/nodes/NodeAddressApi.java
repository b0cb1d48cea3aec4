package io.milena.broker.nodes;

import io.milena.cluster.NodeAddressInfo;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.MalformedFrameException;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.handler.PrivateResponse;
import io.milena.network.handler.SingleVersionApi;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/**
 * Handles {@link PrivateApiKeys#NODE_ADDRESS}, with which nodes exchange their identities and
 * addresses. It is also served during startup.
 */
public final class NodeAddressApi extends SingleVersionApi {

  private final UnaryOperator<NodeAddressInfo> responder;

  /**
   * Creates the handler.
   *
   * @param responder records the caller's identity and returns this node's; must not block
   */
  public NodeAddressApi(UnaryOperator<NodeAddressInfo> responder) {
    super(PrivateApiKeys.NODE_ADDRESS, "NODE_ADDRESS", NodeAddressInfo.VERSION, AccessLevel.NODE);
    this.responder = responder;
  }

  @Override
  public boolean isServedAtStart() {
    return true;
  }

  @Override
  public CompletionStage<? extends PrivateResponse> handle(
      ConnectionContext context, short version, ByteBuffer body) throws MalformedFrameException {
    try {
      return CompletableFuture.completedStage(
          PrivateResponse.of(responder.apply(NodeAddressInfo.decode(body)).encode()));
    } catch (IOException notThat) {
      throw new MalformedFrameException(
          "the request does not identify its sender: " + notThat.getMessage());
    }
  }
}
