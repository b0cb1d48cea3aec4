package io.milena.broker.balance;

import io.milena.metadata.balance.ClusterUsage;
import io.milena.metadata.image.MetadataImage;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Collects the disk usage and the replica sizes of a cluster. */
public interface UsageSource {

  /**
   * Queries all live nodes. A node that does not respond is missing from the result.
   *
   * @param withReplicas false to query only the volumes
   * @param then processes the result, on a thread that it may occupy for a while
   */
  <T> CompletionStage<T> collect(
      MetadataImage image, boolean withReplicas, Function<ClusterUsage, T> then);
}
