package io.milena.metadata.journal;

import io.milena.common.files.AtomicFileWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;

/**
 * Verifies the events and snapshots in a {@code milena.journal.dir} before Akka Persistence opens
 * them. Akka would take missing events for events that were never written. The methods block.
 */
public final class JournalFiles {
  private JournalFiles() {}

  /**
   * Verifies that an actor's state can be recovered completely, and truncates a torn final write.
   *
   * @param acknowledged the sequence number of an event that is known to have been stored, or 0
   * @return the sequence number of the last event, or 0 if the actor has never stored one
   * @throws JournalCorruptedException if an event or a snapshot that is needed is missing or
   *     corrupt
   */
  public static long verify(Path directory, String persistenceId, long acknowledged)
      throws IOException {
    long inSnapshot =
        new SnapshotFiles(directory.resolve(JournalDirectory.SNAPSHOTS))
            .newestIntact(persistenceId, _ -> true)
            .map(snapshot -> snapshot.name().sequenceNumber())
            .orElse(0L);
    Path events = directory.resolve(JournalDirectory.EVENTS);
    long stored = Math.max(acknowledged, inSnapshot);
    if (!Files.isDirectory(events)) {
      if (stored > 0) {
        throw new JournalCorruptedException(events + " is missing");
      }
      return 0;
    }
    Map<String, Long> expected = Map.of(persistenceId, stored);
    try (var journal = new EventJournal(events, Integer.MAX_VALUE, 0, Disk.REAL, expected)) {
      long highest = journal.highest(persistenceId).join();
      for (long next = inSnapshot + 1; next <= highest; ) {
        long first = next;
        for (StoredEvent event : journal.read(persistenceId, first, highest)) {
          next += event.sequenceNumber() == next ? 1 : 0;
        }
        if (next == first) {
          throw new JournalCorruptedException(
              "Neither the journal nor an intact snapshot in %s contains event %d"
                  .formatted(directory, next));
        }
      }
      return highest;
    }
  }

  /**
   * Creates a new subdirectory {@code REASON-N}, which is never read or deleted, and returns it.
   */
  public static Path createAside(Path directory, String reason) throws IOException {
    int number = 1;
    while (Files.exists(directory.resolve(reason + "-" + number))) {
      number++;
    }
    return Files.createDirectories(directory.resolve(reason + "-" + number));
  }

  /** Moves all events and snapshots into a directory from {@link #createAside}. */
  public static void setAside(Path directory, Path target) throws IOException {
    for (String name : List.of(JournalDirectory.EVENTS, JournalDirectory.SNAPSHOTS)) {
      if (Files.exists(directory.resolve(name))) {
        Files.move(directory.resolve(name), target.resolve(name), StandardCopyOption.ATOMIC_MOVE);
      }
    }
    AtomicFileWriter.syncDirectory(target);
    AtomicFileWriter.syncDirectory(directory);
  }
}
