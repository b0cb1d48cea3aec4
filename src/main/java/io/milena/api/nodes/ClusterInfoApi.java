package io.milena.api.nodes;

import io.milena.api.PrivateApiKeys;
import io.milena.cluster.ClusterInfo;
import io.milena.metadata.command.MetadataService;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApi;
import io.milena.network.handler.PrivateResponse;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Handles CLUSTER_INFO, which gives a joining node the cluster's identity and the addresses of its
 * nodes.
 */
public final class ClusterInfoApi implements PrivateApi {

  private final MetadataService metadata;
  private final String secret;

  /**
   * Creates the handler.
   *
   * @param secret the cluster secret to return to every caller, or an empty string if the cluster
   *     does not disclose it
   */
  public ClusterInfoApi(MetadataService metadata, String secret) {
    this.metadata = metadata;
    this.secret = secret;
  }

  @Override
  public short key() {
    return PrivateApiKeys.CLUSTER_INFO;
  }

  @Override
  public String name() {
    return "CLUSTER_INFO";
  }

  @Override
  public AccessLevel accessLevel() {
    return AccessLevel.JOINING_NODE;
  }

  @Override
  public short minVersion() {
    return 0;
  }

  @Override
  public short maxVersion() {
    return 0;
  }

  @Override
  public CompletionStage<? extends PrivateResponse> handle(
      ConnectionContext context, short version, ByteBuffer body) {
    return CompletableFuture.completedStage(
        PrivateResponse.of(ClusterInfo.of(metadata.image()).withSecret(secret).encode()));
  }
}
