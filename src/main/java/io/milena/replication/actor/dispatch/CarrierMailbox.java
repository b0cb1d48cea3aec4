package io.milena.replication.actor.dispatch;

import akka.actor.ActorCell;
import akka.actor.ActorRef;
import akka.actor.ActorSystem;
import akka.actor.typed.internal.adapter.ActorContextAdapter;
import akka.actor.typed.javadsl.ActorContext;
import akka.dispatch.AbstractNodeQueue;
import akka.dispatch.Envelope;
import akka.dispatch.Mailbox;
import akka.dispatch.MailboxType;
import akka.dispatch.MessageQueue;
import akka.dispatch.ProducesMessageQueue;
import akka.dispatch.UnboundedMessageQueueSemantics;
import com.typesafe.config.Config;
import org.jspecify.annotations.Nullable;
import scala.Option;

/**
 * The mailbox of the node's actors. It lets an actor of a {@link CarrierExecutorConfigurator} move
 * to a background thread for a slow message, such as one that syncs a file. The network loops and
 * the dispatcher's pool then remain free for other actors. The actor still receives its messages
 * one at a time and in order.
 */
public final class CarrierMailbox
    implements MailboxType, ProducesMessageQueue<CarrierMailbox.Messages> {

  /** Akka calls this constructor. */
  public CarrierMailbox(ActorSystem.Settings settings, Config config) {}

  @Override
  public MessageQueue create(Option<ActorRef> owner, Option<ActorSystem> system) {
    return new Messages();
  }

  /**
   * Requests that an actor receives a message next, on a background thread. The actor may call this
   * method once for each message that it receives.
   *
   * @return false if the actor must handle the message now, because it already runs on a background
   *     thread, or because its dispatcher has none, as in a simulation
   */
  public static <T> boolean moveToBackground(ActorContext<T> context, T message) {
    if (context instanceof ActorContextAdapter<T> adapter
        && adapter.classicActorContext() instanceof ActorCell cell
        && cell.mailbox().messageQueue() instanceof Messages messages
        && messages.isInForeground) {
      messages.moved = new Envelope(message, cell.system().deadLetters());
      return true;
    }
    return false;
  }

  /** Prepares a task of a dispatcher, and returns whether it requires a background thread. */
  static boolean schedule(Runnable task) {
    if (task instanceof Mailbox mailbox && mailbox.messageQueue() instanceof Messages messages) {
      messages.isInForeground = messages.moved == null;
      return !messages.isInForeground;
    }
    return false;
  }

  /** The messages of one actor. */
  @SuppressWarnings("serial") // The superclass extends AtomicReference, but is never serialized.
  public static final class Messages extends AbstractNodeQueue<Envelope>
      implements MessageQueue, UnboundedMessageQueueSemantics {

    /** The message that precedes all others, and waits for a background thread. */
    private volatile @Nullable Envelope moved;

    /** Confined to the thread that schedules the mailbox, and then to the one that runs it. */
    private boolean isInForeground;

    @Override
    public void enqueue(ActorRef receiver, Envelope message) {
      add(message);
    }

    /** Null ends the current run, after which Akka schedules a mailbox that has messages again. */
    @Override
    public @Nullable Envelope dequeue() {
      Envelope first = moved;
      if (first == null) {
        return poll();
      }
      if (isInForeground) {
        return null;
      }
      moved = null;
      return first;
    }

    @Override
    public int numberOfMessages() {
      return count() + (moved == null ? 0 : 1);
    }

    @Override
    public boolean hasMessages() {
      return moved != null || !isEmpty();
    }

    @Override
    public void cleanUp(ActorRef owner, MessageQueue deadLetters) {
      isInForeground = false;
      for (Envelope message = dequeue(); message != null; message = dequeue()) {
        deadLetters.enqueue(owner, message);
      }
    }
  }
}
