package io.milena.metadata.raft;

import java.util.List;
import java.util.Optional;

/**
 * The actions that the caller must carry out after a step, in the order of the steps and, within a
 * step, in the order of the fields.
 *
 * <p>The caller may continue stepping while a {@code persist} is in progress; only messages have to
 * wait for it. Committed entries are already durable on a majority, whether or not this server is
 * part of it, so the state machine can apply them without waiting. Effects that were not carried
 * out before a crash are discarded.
 *
 * @param persist the change to make durable, after those of earlier steps. When it is durable, the
 *     caller steps with {@link Input.Persisted}.
 * @param messages the messages to send once this step's {@code persist} and all earlier ones are
 *     durable, or at once (see {@link Envelope#waitsForDisk}). Message loss is tolerated.
 * @param install a snapshot that immediately replaces the state of the state machine
 * @param apply committed entries to apply immediately and in order, after {@code install}. Each
 *     entry is returned exactly once per process incarnation. Entries other than {@link
 *     EntryPayload.Command} are informational.
 * @param proposals the outcomes of proposals
 * @param reads the outcomes of read requests
 */
public record Effects(
    Persist persist,
    List<Envelope> messages,
    Optional<Snapshot> install,
    List<Entry> apply,
    List<ProposalOutcome> proposals,
    List<ReadOutcome> reads) {
  public Effects {
    messages = List.copyOf(messages);
    apply = List.copyOf(apply);
    proposals = List.copyOf(proposals);
    reads = List.copyOf(reads);
  }
}
