package io.milena.metadata.actor;

import akka.actor.typed.ActorRef;
import io.milena.metadata.raft.Effects;
import io.milena.metadata.raft.Envelope;
import io.milena.metadata.raft.Persist;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Queues Raft's writes to the journal, and holds back the messages that must not be sent until
 * those writes are durable. State that arrives while a write is in flight is batched into the next
 * write and shares its flush. Only {@link MetadataQuorum} may use this class.
 */
final class RaftWriteQueue {

  /**
   * The maximum number of messages held back while the disk is stalled. Further messages are
   * dropped, which Raft tolerates like any network loss.
   */
  private static final int HELD_MAX = 4_096;

  private record Held(long sequence, Envelope envelope) {}

  private final ActorRef<RaftJournal.Write> journal;
  private final Consumer<Envelope> network;
  private final ArrayDeque<Held> held = new ArrayDeque<>();
  private List<Persist> unwritten = new ArrayList<>();
  private boolean isWriting;

  /** The sequence number of the latest {@link Persist}. */
  private long newest;

  /** The sequence number of the latest durable {@link Persist}. */
  private long durable;

  /**
   * Creates an empty queue.
   *
   * @param network sends a message on a best-effort basis
   */
  RaftWriteQueue(ActorRef<RaftJournal.Write> journal, Consumer<Envelope> network) {
    this.journal = journal;
    this.network = network;
  }

  /** Returns whether any state is not yet durable. */
  boolean isBusy() {
    return durable < newest;
  }

  /** Persists the state in the effects, and sends each of their messages as soon as it may. */
  void carryOut(Effects effects) {
    if (!effects.persist().isEmpty()) {
      newest = effects.persist().sequence();
      unwritten.add(effects.persist());
      write();
    }
    for (Envelope envelope : effects.messages()) {
      if (!isBusy() || !envelope.waitsForDisk()) {
        network.accept(envelope);
      } else if (held.size() < HELD_MAX) {
        held.addLast(new Held(newest, envelope));
      }
    }
  }

  /**
   * Records that all state up to a sequence number is durable, and sends the messages that were
   * waiting for it.
   */
  void written(long sequence) {
    durable = sequence;
    isWriting = false;
    while (!held.isEmpty() && held.getFirst().sequence() <= sequence) {
      network.accept(held.removeFirst().envelope());
    }
    write();
  }

  private void write() {
    if (!isWriting && !unwritten.isEmpty()) {
      isWriting = true;
      journal.tell(new RaftJournal.Write(unwritten));
      unwritten = new ArrayList<>();
    }
  }
}
