package io.milena.cluster;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorRefResolver;
import akka.actor.typed.ActorSystem;
import io.milena.metadata.actor.MetadataQuorum;
import io.milena.metadata.actor.Peers;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.NodeImage.ClusterAddress;
import io.milena.metadata.raft.Entry;
import io.milena.metadata.raft.Message;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link Peers} over Akka remoting. Each member is a system actor at its node's
 * registered address, or at its last known address until this node has an image. The actor's name
 * contains the node ID, so messages never reach a different node that has taken over the address.
 * Large messages use a separate connection, so that they do not delay heartbeats.
 */
public final class RemotePeers implements Peers {

  /**
   * The size from which a message uses the large-message connection. The limit of the regular
   * connection is 256 KiB.
   */
  private static final int LARGE_BYTES = 64 * 1024;

  /** The actor references of a node's member at one address. */
  private record Member(
      ClusterAddress address,
      ActorRef<MetadataQuorum.Command> small,
      ActorRef<MetadataQuorum.Command> large) {}

  private final ActorSystem<?> system;
  private final Supplier<MetadataImage> image;
  private final Map<Integer, ClusterInfo.Member> known = new ConcurrentHashMap<>();
  private final Map<Integer, Member> members = new ConcurrentHashMap<>();

  /**
   * Creates the transport.
   *
   * @param image supplies this node's latest image
   * @param known the last known addresses of the nodes
   */
  public RemotePeers(
      ActorSystem<?> system,
      int self,
      Supplier<MetadataImage> image,
      List<ClusterInfo.Member> known) {
    this.system = system;
    this.image = image;
    known.stream()
        .filter(node -> node.nodeId() != self)
        .forEach(node -> this.known.put(node.nodeId(), node));
  }

  @Override
  public void send(int nodeId, MetadataQuorum.Remote message) {
    ClusterAddress address = address(nodeId);
    if (address == null) {
      return;
    }
    Member member =
        members.compute(
            nodeId,
            (_, present) ->
                present != null && present.address().equals(address)
                    ? present
                    : member(nodeId, address));
    (isLarge(message) ? member.large() : member.small()).tell(message);
  }

  @Override
  public List<Integer> contacts() {
    return known.keySet().stream().sorted().toList();
  }

  /**
   * Records a new address that a node has announced. It applies until the node registers again,
   * which gives it an epoch higher than any known now.
   */
  void updateAddress(int nodeId, ClusterAddress address) {
    long newest =
        Stream.concat(
                known.values().stream().map(ClusterInfo.Member::nodeEpoch),
                image.get().nodes().values().stream().map(NodeImage::nodeEpoch))
            .max(Comparator.naturalOrder())
            .orElse(0L);
    known.put(nodeId, new ClusterInfo.Member(nodeId, newest, address));
  }

  /** Returns the last known address of a node, or null. */
  @Nullable ClusterAddress address(int nodeId) {
    NodeImage registered = image.get().nodes().get(nodeId);
    ClusterInfo.Member before = known.get(nodeId);
    // An image that is being recovered may be older than the file.
    if (registered != null && (before == null || before.nodeEpoch() < registered.nodeEpoch())) {
      return registered.clusterAddress();
    }
    return before == null || before.address().equals(ClusterAddress.UNKNOWN)
        ? null
        : before.address();
  }

  private Member member(int nodeId, ClusterAddress address) {
    String path = MetadataMember.path(system, nodeId, address);
    ActorRefResolver resolver = ActorRefResolver.get(system);
    return new Member(
        address, resolver.resolveActorRef(path), resolver.resolveActorRef(path + "/bulk"));
  }

  private static boolean isLarge(MetadataQuorum.Remote message) {
    return switch (message) {
      case MetadataQuorum.Receive(_, Message.AppendRequest append) ->
          sizeBytes(append.entries()) >= LARGE_BYTES;
      case MetadataQuorum.Receive(_, Message.SnapshotChunk _) -> true;
      case MetadataQuorum.Receive _ -> false;
      case MetadataQuorum.Forward forward -> isLarge(forward.command());
      case MetadataQuorum.ForwardResponse response -> isLarge(response.outcome());
      case MetadataQuorum.GetLeaderStatus _ -> false;
    };
  }

  private static long sizeBytes(List<Entry> entries) {
    return entries.stream().mapToLong(entry -> entry.payload().sizeBytes()).sum();
  }

  /** Treats every command as large, except those that refer to a single item. */
  private static boolean isLarge(MetadataCommand<?> command) {
    return !(command instanceof MetadataCommand.RegisterNode
        || command instanceof MetadataCommand.UnfenceNode
        || command instanceof MetadataCommand.FenceNode
        || command instanceof MetadataCommand.BeginShutdown
        || command instanceof MetadataCommand.LeaveInSync
        || command instanceof MetadataCommand.ChangeVoter
        || command instanceof MetadataCommand.ClaimLeadership
        || command instanceof MetadataCommand.ResignLeadership
        || command instanceof MetadataCommand.PlaceLeader
        || command instanceof MetadataCommand.AllocateProducerIds);
  }

  private static boolean isLarge(MetadataQuorum.Outcome outcome) {
    return outcome instanceof MetadataQuorum.Decided(MetadataReply reply)
        && !(reply instanceof MetadataReply.Done
            || reply instanceof MetadataReply.NodeRegistered
            || reply instanceof MetadataReply.LeadershipDecided
            || reply instanceof MetadataReply.ProducerIdBlock);
  }
}
