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

  /** Ends the handling of a command that may or may not have been applied. */
  default void abandon(String reason) {
    reply(new MetadataQuorum.Unavailable(reason), 0);
  }

  /** Returns whether an outcome is too large to be delivered. */
  default boolean isTooLarge(Outcome outcome) {
    return false;
  }

  /**
   * A caller on this node, which receives the outcome after the local image reflects it.
   *
   * @param submittedNanos the monotonic time at which the caller began to wait
   */
  record Local(ActorRef<Outcome> replyTo, long submittedNanos) implements ReplyTarget {
    @Override
    public void reply(Outcome outcome, long imageIndex) {
      replyTo.tell(outcome);
    }
  }

  /**
   * The quorum member on another node, which holds the outcome until its own image reflects it.
   *
   * @param boundEpoch see {@link MetadataQuorum.Forward#boundEpoch}
   */
  record Forwarded(ActorRef<Command> member, long requestId, int boundEpoch, Peers peers)
      implements ReplyTarget {
    /** Returns whether that member reads from the log if the command was applied. */
    boolean isBound() {
      return boundEpoch != Forwarding.UNBOUND;
    }

    /** Sends the outcome of a command whose entry is not committed yet, in case this node fails. */
    void replyTentatively(Outcome outcome) {
      peers.respond(member, new ForwardResponse(requestId, outcome, 0, true));
    }

    @Override
    public void abandon(String reason) {
      if (!isBound()) {
        ReplyTarget.super.abandon(reason);
      }
    }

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
