package io.milena.broker.nodes;

import io.milena.cluster.ClusterInfo;
import io.milena.metadata.command.MetadataService;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Empty;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Handles CLUSTER_INFO, which gives a joining node the cluster's identity and the addresses of its
 * nodes.
 */
public final class ClusterInfoApi extends RpcHandler<Empty, ClusterInfo> {

  public static final Rpc<Empty, ClusterInfo> RPC =
      Rpc.of(
          PrivateApiKeys.CLUSTER_INFO,
          "CLUSTER_INFO",
          AccessLevel.JOINING_NODE,
          Empty.class,
          ClusterInfo.class);

  private final MetadataService metadata;
  private final String secret;

  /**
   * Creates the handler.
   *
   * @param secret the cluster secret to return to every caller, or an empty string if the cluster
   *     does not disclose it
   */
  public ClusterInfoApi(MetadataService metadata, String secret) {
    super(RPC);
    this.metadata = metadata;
    this.secret = secret;
  }

  @Override
  protected CompletionStage<ClusterInfo> respond(ConnectionContext context, Empty request) {
    return CompletableFuture.completedStage(ClusterInfo.of(metadata.image()).withSecret(secret));
  }
}
