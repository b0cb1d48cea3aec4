package io.milena.cluster.fencing;

import io.milena.cluster.MemberIdentity;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;

/**
 * Determines from the metadata which members to remove from the Akka cluster. A removal cannot be
 * undone, so it waits for as long as the member is likely to return. A member that the metadata
 * shows as live always stays, regardless of Akka's failure detector. So does a reachable member
 * that has never been live, because it is still starting. Any other member is removed:
 *
 * <ul>
 *   <li>immediately, if its process has exited or its registration was removed or replaced
 *   <li>after a delay, if it is merely fenced
 * </ul>
 *
 * <p>This class is thread-safe.
 */
final class FencedMembers {

  /** A member, and whether this node can reach it. */
  record Seen(MemberIdentity identity, boolean reachable) {}

  private final MemberIdentity self;
  private final long delayNanos;
  private final Set<Uuid> haveBeenLive = new HashSet<>();

  /** The time since which each node epoch has been fenced. */
  private final Map<Long, Long> fencedSinceNanos = new HashMap<>();

  private final Set<Long> exitedEpochs = new HashSet<>();

  /**
   * Creates the rules.
   *
   * @param self this member, which never downs itself
   * @param delayNanos how long a fenced node stays a member
   */
  FencedMembers(MemberIdentity self, long delayNanos) {
    this.self = self;
    this.delayNanos = delayNanos;
  }

  /** Records a changed registration. It must be called for every change, in order. */
  synchronized void note(NodeImage node, long nowNanos) {
    if (node.fenced()) {
      fencedSinceNanos.putIfAbsent(node.nodeEpoch(), nowNanos);
      return;
    }
    haveBeenLive.add(node.incarnation());
    if (fencedSinceNanos.remove(node.nodeEpoch()) != null) {
      // The process has requested to be unfenced, which disproves a report of its exit.
      exitedEpochs.remove(node.nodeEpoch());
    }
  }

  /** Records that the process with this registration has exited. */
  synchronized void noteExit(long nodeEpoch) {
    exitedEpochs.add(nodeEpoch);
  }

  /**
   * Returns the members to down.
   *
   * @param newest supplies the latest image, which is at least as new as the recorded changes
   */
  synchronized Set<MemberIdentity> toDown(
      Supplier<MetadataImage> newest, Collection<Seen> members, long nowNanos) {
    MetadataImage image = newest.get();
    Set<MemberIdentity> down = new HashSet<>();
    Set<Uuid> incarnations = new HashSet<>();
    for (Seen member : members) {
      incarnations.add(member.identity().incarnation());
      if (!member.identity().equals(self) && isGone(image, member, nowNanos)) {
        down.add(member.identity());
      }
    }
    Set<Long> epochs = new HashSet<>();
    for (NodeImage node : image.members().values()) {
      incarnations.add(node.incarnation());
      epochs.add(node.nodeEpoch());
    }
    haveBeenLive.retainAll(incarnations);
    fencedSinceNanos.keySet().retainAll(epochs);
    exitedEpochs.retainAll(epochs);
    return down;
  }

  private boolean isGone(MetadataImage image, Seen member, long nowNanos) {
    Uuid incarnation = member.identity().incarnation();
    boolean isStarting = member.reachable() && !haveBeenLive.contains(incarnation);
    NodeImage node = image.members().get(member.identity().nodeId());
    if (node == null || !node.incarnation().equals(incarnation)) {
      return !isStarting;
    }
    if (!node.fenced()) {
      return false;
    }
    long fencedNanos = nowNanos - fencedSinceNanos.getOrDefault(node.nodeEpoch(), nowNanos);
    return exitedEpochs.contains(node.nodeEpoch()) || (!isStarting && fencedNanos >= delayNanos);
  }
}
