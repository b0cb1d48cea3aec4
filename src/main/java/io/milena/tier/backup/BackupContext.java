package io.milena.tier.backup;

import io.milena.broker.NodeIdentity;
import io.milena.common.Clock;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.tier.TierState;
import io.milena.tier.format.Bucket;
import io.milena.tier.store.StoreFailures;
import io.milena.tier.upload.UploadSettings;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The dependencies of the tasks for the whole cluster.
 *
 * @param url the value of {@code milena.tier}
 * @param secret the value of {@code milena.tier.secret}, or null
 * @param hasAuthorizer whether this node enforces ACLs
 * @param peers sends a request to the {@link CutParticipant} of a node, which may be this one
 * @param executor runs the tasks, which may block on the store
 */
public record BackupContext(
    NodeIdentity node,
    MetadataService metadata,
    Bucket bucket,
    String url,
    UploadSettings settings,
    @Nullable String secret,
    boolean hasAuthorizer,
    BiFunction<Integer, CutParticipant.Request, CompletionStage<CutParticipant.Response>> peers,
    Executor executor,
    Clock clock) {
  TierState state() {
    return metadata.image().tier().state();
  }

  <T> CompletableFuture<T> async(StoreFailures.Blocking<T> task) {
    return StoreFailures.async(executor, task);
  }
}
