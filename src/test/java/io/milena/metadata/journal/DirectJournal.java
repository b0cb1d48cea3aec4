package io.milena.metadata.journal;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Calls the real {@link EventJournal} and {@link SnapshotFiles} in the order in which Akka
 * Persistence calls them for one actor, but on the caller's thread.
 */
public final class DirectJournal {
  private static final int SEGMENT_BYTES = 1_500;
  private static final int RESERVE_BYTES = 128;
  private static final int SNAPSHOTS_KEPT = 2;

  private final String persistenceId;
  private final EventJournal journal;
  private final SnapshotFiles snapshots;
  private long sequenceNumber;

  public DirectJournal(Path directory, String persistenceId) throws IOException {
    this.persistenceId = persistenceId;
    journal =
        new EventJournal(
            directory.resolve("events"), SEGMENT_BYTES, RESERVE_BYTES, Disk.REAL, Map.of());
    snapshots = new SnapshotFiles(directory.resolve("snapshots"));
  }

  /** Passes on the newest intact snapshot, if any, and then the events after it. */
  public void recover(Consumer<byte[]> onSnapshot, Consumer<byte[]> onEvent) throws IOException {
    var newest = snapshots.newestIntact(persistenceId, _ -> true);
    if (newest.isPresent()) {
      sequenceNumber = newest.get().name().sequenceNumber();
      onSnapshot.accept(newest.get().data());
    }
    List<StoredEvent> page;
    while (!(page = journal.read(persistenceId, sequenceNumber + 1, Long.MAX_VALUE)).isEmpty()) {
      page.forEach(event -> onEvent.accept(event.data()));
      sequenceNumber = page.getLast().sequenceNumber();
    }
    sequenceNumber = Math.max(sequenceNumber, journal.highest(persistenceId).join());
  }

  /** Returns the sequence number of the last event. */
  public long sequenceNumber() {
    return sequenceNumber;
  }

  /** Appends one event durably. */
  public void append(byte[] event) {
    journal.write(persistenceId, List.of(new StoredEvent(++sequenceNumber, event))).join();
  }

  /** Saves a snapshot, and deletes the older snapshots and events that are no longer retained. */
  public void snapshot(byte[] state) throws IOException {
    snapshots.save(new SnapshotFiles.Name(persistenceId, sequenceNumber, 0), state);
    var names = new ArrayList<>(snapshots.list(persistenceId));
    while (names.size() > SNAPSHOTS_KEPT) {
      SnapshotFiles.Name oldest = names.removeLast();
      journal.deleteTo(persistenceId, oldest.sequenceNumber()).join();
      snapshots.delete(oldest);
    }
  }

  public void close() {
    journal.close();
  }
}
