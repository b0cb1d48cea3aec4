package io.milena.broker.nodes;

import io.milena.cluster.ClusterLoad;
import io.milena.cluster.LoadInfo;
import io.milena.metadata.command.MetadataService;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Empty;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Handles CLUSTER_LOAD, which reports the load on each node and the leaders that were moved to
 * balance it.
 */
public final class ClusterLoadApi extends RpcHandler<Empty, LoadInfo> {

  public static final Rpc<Empty, LoadInfo> RPC =
      Rpc.of(
          PrivateApiKeys.CLUSTER_LOAD,
          "CLUSTER_LOAD",
          AccessLevel.CLIENT,
          Empty.class,
          LoadInfo.class);

  private final MetadataService metadata;
  private final ClusterLoad load;

  public ClusterLoadApi(MetadataService metadata, ClusterLoad load) {
    super(RPC);
    this.metadata = metadata;
    this.load = load;
  }

  @Override
  protected CompletionStage<LoadInfo> respond(ConnectionContext context, Empty request) {
    return CompletableFuture.completedStage(LoadInfo.of(metadata.image(), load.bySet()));
  }
}
