package io.milena.cluster;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import io.milena.metadata.command.MetadataService;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * An Akka extension that passes the node's {@link MetadataService} to the downing provider, which
 * Akka creates before the service exists.
 */
public final class ClusterMetadata implements Extension {

  private final CompletableFuture<MetadataService> service = new CompletableFuture<>();

  private ClusterMetadata() {}

  /** Returns the instance of an actor system. */
  public static ClusterMetadata get(ActorSystem<?> system) {
    return Id.INSTANCE.apply(system);
  }

  /** Provides the metadata service. Only the first call has an effect. */
  public void provide(MetadataService metadata) {
    service.complete(metadata);
  }

  /** Returns a stage that completes when the metadata service is available. */
  public CompletionStage<MetadataService> whenProvided() {
    return service.minimalCompletionStage();
  }

  private static final class Id extends ExtensionId<ClusterMetadata> {
    private static final Id INSTANCE = new Id();

    @Override
    public ClusterMetadata createExtension(ActorSystem<?> system) {
      return new ClusterMetadata();
    }
  }
}
