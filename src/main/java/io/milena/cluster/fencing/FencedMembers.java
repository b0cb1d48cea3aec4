package io.milena.cluster.fencing;

import io.milena.cluster.MemberIdentity;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;

/**
 * Determines from the metadata which members to remove from the Akka cluster. A member that the
 * metadata shows as live always stays, regardless of Akka's failure detector. Any other member is
 * removed if:
 *
 * <ul>
 *   <li>it was live before, and has been fenced or replaced by a new registration. A fenced process
 *       can return only as a new incarnation.
 *   <li>it is unreachable, which means that it failed before it became live.
 * </ul>
 *
 * <p>The remaining members are still starting: a single node joins the Akka cluster before it
 * registers, and every node is fenced when it registers.
 */
final class FencedMembers {

  /** A member, and whether this node can reach it. */
  record Seen(MemberIdentity identity, boolean reachable) {}

  private final MemberIdentity self;
  private final Set<Uuid> haveBeenLive = ConcurrentHashMap.newKeySet();

  /**
   * Creates the rules.
   *
   * @param self this member, which never downs itself
   */
  FencedMembers(MemberIdentity self) {
    this.self = self;
  }

  /**
   * Records a changed registration if it is live, however briefly. This may be called concurrently
   * with {@link #toDown}.
   */
  void note(NodeImage node) {
    if (!node.fenced()) {
      haveBeenLive.add(node.incarnation());
    }
  }

  /**
   * Returns the members to down, and records which members are live.
   *
   * @param newest supplies the latest image. It is read after the recorded incarnations, because a
   *     member that has just become live would appear fenced in an older image.
   */
  Set<MemberIdentity> toDown(Supplier<MetadataImage> newest, Collection<Seen> members) {
    Set<Uuid> wereLive = Set.copyOf(haveBeenLive);
    MetadataImage image = newest.get();
    Set<MemberIdentity> down = new HashSet<>();
    Set<Uuid> present = new HashSet<>();
    for (Seen member : members) {
      MemberIdentity identity = member.identity();
      present.add(identity.incarnation());
      if (isLive(image, identity)) {
        haveBeenLive.add(identity.incarnation());
      } else if (!identity.equals(self)
          && (wereLive.contains(identity.incarnation()) || !member.reachable())) {
        down.add(identity);
      }
    }
    image.nodes().values().forEach(node -> present.add(node.incarnation()));
    haveBeenLive.retainAll(present);
    return down;
  }

  private static boolean isLive(MetadataImage image, MemberIdentity identity) {
    NodeImage node = image.nodes().get(identity.nodeId());
    return node != null && !node.fenced() && node.incarnation().equals(identity.incarnation());
  }
}
