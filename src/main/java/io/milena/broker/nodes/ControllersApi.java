package io.milena.broker.nodes;

import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.NodeImage;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Empty;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Handles CONTROLLERS, which lists the controller-only nodes that Kafka's APIs hide from clients.
 */
public final class ControllersApi extends RpcHandler<Empty, ControllersApi.Response> {

  public static final Rpc<Empty, Response> RPC =
      Rpc.of(
          PrivateApiKeys.CONTROLLERS,
          "CONTROLLERS",
          AccessLevel.CLIENT,
          Empty.class,
          Response.class);

  /** The registered controller-only nodes, in any order. */
  public record Response(List<Controller> controllers) {}

  /** A controller-only node, with the address of its controller listener. */
  public record Controller(int id, String host, int port, @Nullable String rack, boolean fenced) {}

  private final MetadataService metadata;

  public ControllersApi(MetadataService metadata) {
    super(RPC);
    this.metadata = metadata;
  }

  @Override
  protected CompletionStage<Response> respond(ConnectionContext context, Empty request) {
    return CompletableFuture.completedStage(
        new Response(
            metadata.image().members().values().stream()
                .filter(NodeImage::isControllerOnly)
                .map(ControllersApi::describe)
                .toList()));
  }

  private static Controller describe(NodeImage node) {
    NodeImage.Endpoint endpoint = node.endpointForNodes();
    return new Controller(
        node.id(), endpoint.host(), endpoint.port(), node.rack().orElse(null), node.fenced());
  }
}
