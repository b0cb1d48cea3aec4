package io.milena.metadata.raft;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A change that must be made durable atomically, before the messages of its {@link Effects} are
 * sent and before any later change becomes durable. Its parts take effect in the order of the
 * fields; see {@link DurableState#replay}.
 *
 * @param sequence the number to pass back in {@link Input.Persisted}. It starts at 1 in each
 *     process incarnation and increases by one. It is 0 if there is nothing to persist.
 * @param hardState the new hard state, if it changed
 * @param truncateFrom the first index to truncate, if any
 * @param snapshot a snapshot that replaces all entries up to its position
 * @param entries the entries to append after the last remaining entry
 * @param marker the new marker, which is stored separately and after the other parts
 */
public record Persist(
    long sequence,
    Optional<HardState> hardState,
    OptionalLong truncateFrom,
    Optional<Snapshot> snapshot,
    List<Entry> entries,
    Optional<Marker> marker) {

  /** The empty change. */
  public static final Persist NOTHING =
      new Persist(0, Optional.empty(), OptionalLong.empty(), Optional.empty(), List.of());

  public Persist {
    entries = List.copyOf(entries);
  }

  /** Creates a change as the journal stores it, without a marker. */
  public Persist(
      long sequence,
      Optional<HardState> hardState,
      OptionalLong truncateFrom,
      Optional<Snapshot> snapshot,
      List<Entry> entries) {
    this(sequence, hardState, truncateFrom, snapshot, entries, Optional.empty());
  }

  /** Returns whether anything other than the marker changes. */
  public boolean changesJournal() {
    return hardState.isPresent()
        || truncateFrom.isPresent()
        || snapshot.isPresent()
        || !entries.isEmpty();
  }

  /** Returns whether there is nothing to persist, and therefore nothing to acknowledge. */
  public boolean isEmpty() {
    return sequence == 0;
  }
}
