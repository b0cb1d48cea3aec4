package io.milena.cluster.fencing;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.Props;
import akka.actor.typed.eventstream.EventStream;
import akka.actor.typed.javadsl.Adapter;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.Cluster;
import akka.remote.artery.ThisActorSystemQuarantinedEvent;
import io.milena.cluster.MemberIdentity;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Detects that the cluster has evicted this incarnation of the node, after which the node must
 * restart. This happens when its registration is fenced after it was live, or is replaced or
 * removed, or when the other members remove it from the Akka cluster or quarantine it.
 */
public final class SelfFencingDetector {

  private SelfFencingDetector() {}

  /**
   * Starts monitoring a live node.
   *
   * @return a future that completes with a human-readable reason when the node is evicted
   */
  public static CompletableFuture<String> start(
      ActorSystem<?> system, MemberIdentity self, MetadataService metadata) {
    CompletableFuture<String> givenUp = new CompletableFuture<>();
    metadata.subscribe((delta, image) -> {
      if (delta.nodes().contains(self.nodeId())) {
        reasonIn(image, self).ifPresent(givenUp::complete);
      }
    });
    system.systemActorOf(quarantine(givenUp), "self-watch", Props.empty());
    Cluster.get(Adapter.toClassic(system))
        .registerOnMemberRemoved(
            () -> givenUp.complete("the other nodes removed it from the cluster"));
    return givenUp;
  }

  static Behavior<ThisActorSystemQuarantinedEvent> quarantine(CompletableFuture<String> givenUp) {
    return Behaviors.setup(context -> {
      context
          .getSystem()
          .eventStream()
          .tell(
              new EventStream.Subscribe<>(
                  ThisActorSystemQuarantinedEvent.class, context.getSelf()));
      return Behaviors.receiveMessage(event -> {
        givenUp.complete("the node at " + event.remoteAddress() + " has quarantined it");
        return Behaviors.stopped();
      });
    });
  }

  static Optional<String> reasonIn(MetadataImage image, MemberIdentity self) {
    NodeImage node = image.nodes().get(self.nodeId());
    if (node == null) {
      return Optional.of("it was unregistered");
    }
    if (!node.incarnation().equals(self.incarnation())) {
      return Optional.of(
          "another process at %s registered as node %d: check whether it is running on a copy of this data directory"
              .formatted(node.clusterAddress(), self.nodeId()));
    }
    return node.fenced()
        ? Optional.of("the metadata quorum leader fenced it after missed heartbeats")
        : Optional.empty();
  }
}
