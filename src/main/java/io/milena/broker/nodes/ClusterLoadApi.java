package io.milena.broker.nodes;

import io.milena.cluster.ClusterLoad;
import io.milena.cluster.LoadInfo;
import io.milena.metadata.command.MetadataService;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.handler.PrivateResponse;
import io.milena.network.handler.SingleVersionApi;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Handles CLUSTER_LOAD, which reports the load on each node and the leaders that were moved to
 * balance it.
 */
public final class ClusterLoadApi extends SingleVersionApi {

  /** The only version. */
  public static final short VERSION = 0;

  private final MetadataService metadata;
  private final ClusterLoad load;

  public ClusterLoadApi(MetadataService metadata, ClusterLoad load) {
    super(PrivateApiKeys.CLUSTER_LOAD, "CLUSTER_LOAD", VERSION, AccessLevel.CLIENT);
    this.metadata = metadata;
    this.load = load;
  }

  @Override
  public CompletionStage<? extends PrivateResponse> handle(
      ConnectionContext context, short version, ByteBuffer body) {
    return CompletableFuture.completedStage(
        PrivateResponse.of(LoadInfo.of(metadata.image(), load.bySet()).encode()));
  }
}
