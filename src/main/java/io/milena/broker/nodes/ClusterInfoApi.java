package io.milena.broker.nodes;

import io.milena.cluster.ClusterInfo;
import io.milena.metadata.command.MetadataService;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.handler.PrivateResponse;
import io.milena.network.handler.SingleVersionApi;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Handles CLUSTER_INFO, which gives a joining node the cluster's identity and the addresses of its
 * nodes.
 */
public final class ClusterInfoApi extends SingleVersionApi {

  private final MetadataService metadata;
  private final String secret;

  /**
   * Creates the handler.
   *
   * @param secret the cluster secret to return to every caller, or an empty string if the cluster
   *     does not disclose it
   */
  public ClusterInfoApi(MetadataService metadata, String secret) {
    super(PrivateApiKeys.CLUSTER_INFO, "CLUSTER_INFO", (short) 0, AccessLevel.JOINING_NODE);
    this.metadata = metadata;
    this.secret = secret;
  }

  @Override
  public CompletionStage<? extends PrivateResponse> handle(
      ConnectionContext context, short version, ByteBuffer body) {
    return CompletableFuture.completedStage(
        PrivateResponse.of(ClusterInfo.of(metadata.image()).withSecret(secret).encode()));
  }
}
