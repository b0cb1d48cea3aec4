package io.milena.cluster;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorRefResolver;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.Behaviors;
import akka.serialization.SerializationExtension;
import io.milena.metadata.actor.MetadataQuorum;
import io.milena.metadata.actor.Peers;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.NodeImage.ClusterAddress;
import io.milena.metadata.raft.Entry;
import io.milena.metadata.raft.Message;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link Peers} over Akka remoting. The quorum member runs in the node's local actor
 * system, and is represented by a relay actor in the system that has remoting. That system can
 * therefore be replaced while the member keeps running.
 *
 * <p>Each relay is a system actor at its node's registered address, or at its last known address
 * until this node has an image. The actor's name contains the node ID, so messages never reach a
 * different node that has taken over the address. Large messages use a separate connection, so that
 * they do not delay heartbeats.
 */
public final class RemotePeers implements Peers {

  /**
   * The size from which a message uses the large-message connection. The limit of the regular
   * connection is 256 KiB.
   */
  private static final int LARGE_BYTES = 64 * 1024;

  /** The size that fits in a frame of the large-message connection (4 MiB) with its envelope. */
  private static final int MESSAGE_BYTES_MAX = 4_000_000;

  /** The child of the relay that receives large messages (see milena-akka.conf). */
  private static final String BULK = "bulk";

  /** The thread that has decoded a message also relays it. */
  private static final Props RELAY_DISPATCHER =
      DispatcherSelector.fromConfig("akka.remote.default-remote-dispatcher");

  /** An actor system with remoting, this node's relays in it, and its references to other nodes. */
  private record Connection(
      ActorSystem<?> system,
      ActorRef<MetadataQuorum.Command> relay,
      Map<Integer, Member> members) {}

  /** The actor references of a node's member at one address. */
  private record Member(
      ClusterAddress address,
      ActorRef<MetadataQuorum.Command> small,
      ActorRef<MetadataQuorum.Command> large) {}

  private final int self;
  private final Supplier<MetadataImage> image;
  private final Map<Integer, ClusterInfo.Member> known = new ConcurrentHashMap<>();
  private volatile @Nullable Connection connection;

  /**
   * Creates the transport, which drops all messages until it is {@linkplain #connect connected}.
   *
   * @param image supplies this node's latest image
   * @param known the last known addresses of the nodes
   */
  public RemotePeers(int self, Supplier<MetadataImage> image, List<ClusterInfo.Member> known) {
    this.self = self;
    this.image = image;
    known.stream()
        .filter(node -> node.nodeId() != self)
        .forEach(node -> this.known.put(node.nodeId(), node));
  }

  /**
   * Sends and receives through an actor system from now on, in place of any previous one.
   *
   * @param member the local quorum member, which receives the messages from other nodes
   */
  void connect(ActorSystem<?> system, ActorRef<MetadataQuorum.Command> member) {
    Behavior<MetadataQuorum.Command> forward =
        Behaviors.receiveMessage(message -> {
          member.tell(message);
          return Behaviors.same();
        });
    Behavior<MetadataQuorum.Command> relay =
        Behaviors.setup(context -> {
          context.spawn(forward, BULK, RELAY_DISPATCHER);
          return forward;
        });
    connection =
        new Connection(
            system,
            system.systemActorOf(relay, MetadataMember.name(self), RELAY_DISPATCHER),
            new ConcurrentHashMap<>());
    // Akka sends nothing to the address of a removed member until it receives a message from a new
    // system there. A learner requests no votes, so the leader would otherwise never reach it.
    Stream.concat(known.keySet().stream(), image.get().members().keySet().stream())
        .filter(node -> node != self)
        .distinct()
        .forEach(node -> send(node, new MetadataQuorum.GetLeaderStatus(system.ignoreRef(), 0)));
  }

  /** Returns the actor through which other nodes reach the local member, if there is one yet. */
  Optional<ActorRef<MetadataQuorum.Command>> relay() {
    return Optional.ofNullable(connection).map(Connection::relay);
  }

  @Override
  public void send(int nodeId, MetadataQuorum.Remote message) {
    Connection via = connection;
    Member member = via == null ? null : member(via, nodeId);
    if (via != null && member != null) {
      MetadataQuorum.Remote sent = withRelayAsSender(message, via);
      (isLarge(sent, via) ? member.large() : member.small()).tell(sent);
    }
  }

  /** Returns the actor that relays to another node's member, if its address is known. */
  Optional<ActorRef<MetadataQuorum.Command>> relayOf(int nodeId) {
    return Optional.ofNullable(connection).map(via -> member(via, nodeId)).map(Member::small);
  }

  private @Nullable Member member(Connection via, int nodeId) {
    ClusterAddress address = address(nodeId);
    if (address == null) {
      return null;
    }
    return via.members()
        .compute(
            nodeId,
            (_, present) ->
                present != null && present.address().equals(address)
                    ? present
                    : resolve(via.system(), nodeId, address));
  }

  @Override
  public void respond(
      ActorRef<MetadataQuorum.Command> member, MetadataQuorum.ForwardResponse response) {
    Connection via = connection;
    // A command can return to its own node. Akka cannot resolve a local path if the system's name
    // contains an underscore, and a local message has no size limit.
    if (via != null && member.path().address().hasGlobalScope() && isLarge(response, via)) {
      ActorRefResolver.get(via.system()).resolveActorRef(member.path() + "/" + BULK).tell(response);
    } else {
      member.tell(response);
    }
  }

  @Override
  public boolean isTooLarge(MetadataQuorum.Remote message) {
    Connection via = connection;
    return via != null && serializedBytes(withRelayAsSender(message, via), via) > MESSAGE_BYTES_MAX;
  }

  /** Other nodes cannot respond to an actor of the local system. */
  private static MetadataQuorum.Remote withRelayAsSender(
      MetadataQuorum.Remote message, Connection via) {
    return message instanceof MetadataQuorum.Forward forward
            && forward.from().path().address().hasLocalScope()
        ? new MetadataQuorum.Forward(
            via.relay(),
            forward.requestId(),
            forward.command(),
            forward.hops(),
            forward.origin(),
            forward.boundEpoch())
        : message;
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
                image.get().members().values().stream().map(NodeImage::nodeEpoch))
            .max(Comparator.naturalOrder())
            .orElse(0L);
    known.put(nodeId, new ClusterInfo.Member(nodeId, newest, address));
  }

  /** Returns the last known address of a node, or null. */
  @Nullable ClusterAddress address(int nodeId) {
    NodeImage registered = image.get().members().get(nodeId);
    ClusterInfo.Member before = known.get(nodeId);
    // An image that is being recovered may be older than the file.
    if (registered != null && (before == null || before.nodeEpoch() < registered.nodeEpoch())) {
      return registered.clusterAddress();
    }
    return before == null || before.address().equals(ClusterAddress.UNKNOWN)
        ? null
        : before.address();
  }

  private static Member resolve(ActorSystem<?> system, int nodeId, ClusterAddress address) {
    String path = MetadataMember.path(system, nodeId, address);
    ActorRefResolver resolver = ActorRefResolver.get(system);
    return new Member(
        address, resolver.resolveActorRef(path), resolver.resolveActorRef(path + "/" + BULK));
  }

  private static boolean isLarge(MetadataQuorum.Remote message, Connection via) {
    return switch (message) {
      case MetadataQuorum.Receive(_, _, Message.AppendRequest append) ->
          sizeBytes(append.entries()) >= LARGE_BYTES;
      case MetadataQuorum.Receive(_, _, Message.SnapshotChunk _) -> true;
      case MetadataQuorum.Receive _ -> false;
      case MetadataQuorum.Forward _, MetadataQuorum.ForwardResponse _ ->
          serializedBytes(message, via) >= LARGE_BYTES;
      case MetadataQuorum.GetLeaderStatus _ -> false;
    };
  }

  private static long sizeBytes(List<Entry> entries) {
    return entries.stream().mapToLong(entry -> entry.payload().sizeBytes()).sum();
  }

  private static int serializedBytes(MetadataQuorum.Remote message, Connection via) {
    return SerializationExtension.get(via.system()).serialize(message).get().length;
  }
}
