package io.milena.metadata.raft.core;

import io.milena.metadata.raft.Effects;
import io.milena.metadata.raft.Entry;
import io.milena.metadata.raft.Envelope;
import io.milena.metadata.raft.HardState;
import io.milena.metadata.raft.Marker;
import io.milena.metadata.raft.Message;
import io.milena.metadata.raft.Persist;
import io.milena.metadata.raft.ProposalOutcome;
import io.milena.metadata.raft.ReadOutcome;
import io.milena.metadata.raft.Snapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;

/** Collects the effects of a step. */
final class Outbox {
  private Optional<HardState> hardState = Optional.empty();
  private OptionalLong truncateFrom = OptionalLong.empty();
  private Optional<Snapshot> snapshot = Optional.empty();
  private Optional<Snapshot> install = Optional.empty();
  private final ArrayList<Entry> entries = new ArrayList<>();
  private final ArrayList<Envelope> messages = new ArrayList<>();
  private final ArrayList<ProposalOutcome> proposals = new ArrayList<>();
  private final ArrayList<ReadOutcome> reads = new ArrayList<>();
  private boolean hasMarkerChanged;
  private long sequence;

  void hardState(HardState newHardState) {
    hardState = Optional.of(newHardState);
  }

  void markerChanged() {
    hasMarkerChanged = true;
  }

  void append(Entry entry) {
    entries.add(entry);
  }

  void truncate(long from) {
    entries.removeIf(entry -> entry.index() >= from);
    truncateFrom = OptionalLong.of(Math.min(from, truncateFrom.orElse(Long.MAX_VALUE)));
  }

  void snapshotTaken(Snapshot taken) {
    snapshot = Optional.of(taken);
  }

  void install(Snapshot received) {
    truncate(1);
    snapshot = Optional.of(received);
    install = Optional.of(received);
  }

  /** Passes the snapshot that is already durable to the state machine at startup. */
  void restore(Snapshot durable) {
    install = Optional.of(durable);
  }

  void send(int to, Message message) {
    messages.add(new Envelope(to, message, true));
  }

  /** Sends a message that depends on no state that is still being written. */
  void sendAtOnce(int to, Message message) {
    messages.add(new Envelope(to, message, false));
  }

  boolean hasHardState() {
    return hardState.isPresent();
  }

  void outcome(ProposalOutcome outcome) {
    proposals.add(outcome);
  }

  void outcome(ReadOutcome outcome) {
    reads.add(outcome);
  }

  boolean mustPersist() {
    return hasMarkerChanged
        || hardState.isPresent()
        || truncateFrom.isPresent()
        || snapshot.isPresent()
        || !entries.isEmpty();
  }

  /** Returns the collected effects and clears the outbox. */
  Effects take(List<Entry> apply, Supplier<Marker> marker) {
    Persist persist =
        mustPersist()
            ? new Persist(
                ++sequence, hardState, truncateFrom, snapshot, entries, Optional.of(marker.get()))
            : Persist.NOTHING;
    var effects = new Effects(persist, messages, install, apply, proposals, reads);
    hasMarkerChanged = false;
    hardState = Optional.empty();
    truncateFrom = OptionalLong.empty();
    snapshot = Optional.empty();
    install = Optional.empty();
    entries.clear();
    messages.clear();
    proposals.clear();
    reads.clear();
    return effects;
  }
}
