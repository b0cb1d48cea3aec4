package io.milena.metadata.actor;

import akka.actor.typed.ActorRef;
import io.milena.metadata.actor.MetadataQuorum.Command;
import io.milena.metadata.actor.MetadataQuorum.ForwardResponse;
import io.milena.metadata.actor.MetadataQuorum.Outcome;

/** The originator of a metadata command, to which the outcome is delivered. */
sealed interface ReplyTarget {

  /**
   * Delivers the outcome of the command.
   *
   * @param imageIndex the index of an image that reflects the outcome
   */
  void reply(Outcome outcome, long imageIndex);

  /** Returns whether an outcome is too large to be delivered. */
  default boolean isTooLarge(Outcome outcome) {
    return false;
  }

  /** A caller on this node, which receives the outcome after the local image reflects it. */
  record Local(ActorRef<Outcome> replyTo) implements ReplyTarget {
    @Override
    public void reply(Outcome outcome, long imageIndex) {
      replyTo.tell(outcome);
    }
  }

  /** The quorum member on another node, which holds the outcome until its own image reflects it. */
  record Forwarded(ActorRef<Command> member, long requestId, Peers peers) implements ReplyTarget {
    @Override
    public void reply(Outcome outcome, long imageIndex) {
      peers.respond(member, new ForwardResponse(requestId, outcome, imageIndex));
    }

    @Override
    public boolean isTooLarge(Outcome outcome) {
      return peers.isTooLarge(new ForwardResponse(requestId, outcome, Long.MAX_VALUE));
    }
  }

  /** The leader itself, which needs no reply because it observes the result in the image. */
  enum NoReply implements ReplyTarget {
    INSTANCE;

    @Override
    public void reply(Outcome outcome, long imageIndex) {}
  }
}
