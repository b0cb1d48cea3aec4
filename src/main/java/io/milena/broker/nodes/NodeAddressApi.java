package io.milena.broker.nodes;

import io.milena.cluster.NodeAddressInfo;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/**
 * Handles {@link PrivateApiKeys#NODE_ADDRESS}, with which nodes exchange their identities and
 * addresses. It is also served during startup.
 */
public final class NodeAddressApi extends RpcHandler<NodeAddressInfo, NodeAddressInfo> {

  public static final Rpc<NodeAddressInfo, NodeAddressInfo> RPC =
      Rpc.of(
          PrivateApiKeys.NODE_ADDRESS,
          "NODE_ADDRESS",
          AccessLevel.NODE,
          NodeAddressInfo.class,
          NodeAddressInfo.class);

  private final UnaryOperator<NodeAddressInfo> responder;

  /**
   * Creates the handler.
   *
   * @param responder records the caller's identity and returns this node's; must not block
   */
  public NodeAddressApi(UnaryOperator<NodeAddressInfo> responder) {
    super(RPC);
    this.responder = responder;
  }

  @Override
  public boolean isServedAtStart() {
    return true;
  }

  @Override
  protected CompletionStage<NodeAddressInfo> respond(
      ConnectionContext context, NodeAddressInfo request) {
    return CompletableFuture.completedStage(responder.apply(request));
  }
}
