package io.milena.cluster;

import io.milena.metadata.command.MetadataService;
import io.milena.metadata.command.MetadataService.MetadataListener;
import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.placement.IsrSufficiency;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Checks whether enough other replicas are in sync for this node to stop. In a rolling restart, the
 * next node is often stopped as soon as the previous one is up, before that one has caught up.
 * Stopping immediately would shrink the ISR below {@code min.insync.replicas}, and produce requests
 * would be rejected until it recovers.
 */
public final class ShutdownIsrCheck implements MetadataListener {

  private final int self;
  private final MetadataService metadata;
  private final CompletableFuture<Void> ready = new CompletableFuture<>();
  private volatile boolean isWatching;

  /**
   * Creates the check.
   *
   * @param metadata the service to which the caller must subscribe this listener
   */
  public ShutdownIsrCheck(int self, MetadataService metadata) {
    this.self = self;
    this.metadata = metadata;
  }

  @Override
  public void onImage(MetadataDelta delta, MetadataImage image) {
    check(image);
  }

  /**
   * Starts watching on behalf of a node that is about to stop.
   *
   * @return a stage that completes the first time that every ISR either is sufficient without this
   *     node, or has no other replica that could join it
   */
  public CompletionStage<Void> whenReady() {
    isWatching = true;
    check(metadata.image());
    return ready.minimalCompletionStage();
  }

  private void check(MetadataImage image) {
    if (isWatching && !ready.isDone() && !new IsrSufficiency(image).isStillNeeded(self)) {
      ready.complete(null);
    }
  }
}
