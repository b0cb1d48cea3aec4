package io.milena.metadata.actor;

import akka.actor.typed.ActorRef;
import java.util.List;

/** The transport through which a metadata quorum member reaches the other members. */
public interface Peers {

  /** Sends a message without blocking. Delivery is not guaranteed, and callers tolerate loss. */
  void send(int nodeId, MetadataQuorum.Remote message);

  /** Sends a response to the member that has forwarded a command, as {@link #send} does. */
  default void respond(
      ActorRef<MetadataQuorum.Command> member, MetadataQuorum.ForwardResponse response) {
    member.tell(response);
  }

  /** Returns whether a message exceeds the transport's size limit, so that it cannot be sent. */
  default boolean isTooLarge(MetadataQuorum.Remote message) {
    return false;
  }

  /**
   * Returns the other nodes to contact while this node knows no leader, because it is not yet or no
   * longer a member.
   */
  List<Integer> contacts();

  /** Returns the transport of a single-member quorum, which has no peers. */
  static Peers none() {
    return new Peers() {
      @Override
      public void send(int nodeId, MetadataQuorum.Remote message) {}

      @Override
      public List<Integer> contacts() {
        return List.of();
      }
    };
  }
}
