package io.milena.cluster;

import io.milena.metadata.command.MetadataService;
import io.milena.metadata.command.MetadataService.MetadataListener;
import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Determines whether any other node will keep running when this one stops. Nodes that are fenced or
 * shutting down do not count. Neither do nodes whose process has exited, even if the metadata
 * quorum has not recorded that, since it may have lost its majority with them. A node that is
 * merely unreachable may still be running, and does count.
 */
public final class OtherNodes implements MetadataListener {

  private final int self;
  private final MetadataService metadata;

  /** The node epochs of exited processes, by node ID. */
  private final Map<Integer, Long> departed = new ConcurrentHashMap<>();

  private final CompletableFuture<Void> noneStays = new CompletableFuture<>();
  private volatile boolean isWatching;

  /**
   * Creates the check.
   *
   * @param metadata the service to which the caller must subscribe this listener
   */
  public OtherNodes(int self, MetadataService metadata) {
    this.self = self;
    this.metadata = metadata;
  }

  /**
   * Records that a node's process has exited. Later registrations of that node are not affected.
   */
  public void gone(int nodeId, long nodeEpoch) {
    departed.merge(nodeId, nodeEpoch, Math::max);
    check(metadata.image());
  }

  @Override
  public void onImage(MetadataDelta delta, MetadataImage image) {
    for (int nodeId : delta.nodes()) {
      NodeImage node = image.members().get(nodeId);
      if (node != null && node.fenced()) {
        // A node that is unfenced later was only refusing connections.
        departed.remove(nodeId, node.nodeEpoch());
      }
    }
    if (!delta.nodes().isEmpty()) {
      check(image);
    }
  }

  /**
   * Starts watching on behalf of a node that is about to stop.
   *
   * @return a stage that completes the first time that no other node is running; a node that
   *     returns later could not take over anyway
   */
  public CompletionStage<Void> whenNoneRemains() {
    isWatching = true;
    check(metadata.image());
    return noneStays.minimalCompletionStage();
  }

  private void check(MetadataImage image) {
    if (isWatching && image.members().values().stream().noneMatch(this::stays)) {
      noneStays.complete(null);
    }
  }

  private boolean stays(NodeImage node) {
    Long exitedEpoch = departed.get(node.id());
    return node.id() != self
        && !node.fenced()
        && !node.controlledShutdown()
        && (exitedEpoch == null || exitedEpoch != node.nodeEpoch());
  }
}
