package io.milena.sql.recovery;

import io.milena.sql.catalog.StoredQuery;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The older savepoints with which queries continue on a cluster that was restored from a backup.
 * They outlast their queries, because a restore can undo a DROP.
 *
 * <pre>
 * backups/UUID/TIME/savepoint-ID
 * backups/UUID/TIME/sink-offsets
 * backups/UUID/TIME/query.json     is written last and deleted first
 * </pre>
 *
 * @param root the directory that has the checkpoints of all queries
 */
public record Backups(Location root) {

  /** The number of backups of a query within the time that a restore can reach back. */
  public static final int PER_HISTORY = 4;

  private static final String SINK_OFFSETS = "sink-offsets";

  /**
   * One backup.
   *
   * @param timeMs when it was begun, in milliseconds since the epoch
   */
  public record Backup(Location directory, long timeMs) {

    /** Returns whether the backup is complete, and has the state of this very query. */
    public boolean isOf(StoredQuery query) {
      return new Checkpoints(directory).isAssignedTo(query);
    }

    /**
     * Marks the backup as complete. The rows before its savepoint must have been committed.
     *
     * @param sinkOffsets the offsets of a stream's partitions that follow those rows
     */
    public void complete(StoredQuery query, List<Long> sinkOffsets) throws IOException {
      directory
          .resolve(SINK_OFFSETS)
          .write(sinkOffsets.stream().map(String::valueOf).collect(Collectors.joining("\n")));
      new Checkpoints(directory).assignTo(query);
    }

    /** Returns the offsets with which the backup was completed. */
    public List<Long> sinkOffsets() throws IOException {
      return directory
          .resolve(SINK_OFFSETS)
          .read()
          .orElseThrow(() -> new FileNotFoundException(directory + " has no offsets"))
          .lines()
          .map(Long::valueOf)
          .toList();
    }

    private boolean isComplete() throws IOException {
      return directory.resolve(Checkpoints.QUERY).exists();
    }

    /** Returns the savepoint. A query that can start over has none, but needs {@link #isOf}. */
    public Optional<Location> savepoint() throws IOException {
      return directory.children().stream()
          .filter(child -> child.name().startsWith("savepoint-"))
          .findAny();
    }

    /** Makes a copy the first checkpoint of another query. This changes no file of the backup. */
    public void copyTo(Checkpoints target) throws IOException {
      target.seed(
          savepoint()
              .orElseThrow(() -> new FileNotFoundException(directory + " has no savepoint")));
      if (!isComplete()) {
        throw new FileNotFoundException(directory + " was deleted while it was copied");
      }
    }

    public void delete() throws IOException {
      if (isComplete()) {
        directory.resolve(Checkpoints.QUERY).delete();
      }
      if (directory.exists()) {
        directory.delete();
      }
    }
  }

  private Location directory() {
    return root.resolve("backups");
  }

  /** Returns the backup of a query with a time, which need not exist. */
  public Backup at(String uuid, long timeMs) {
    return new Backup(directory().resolve(uuid).resolve(Long.toString(timeMs)), timeMs);
  }

  /** Returns the backups of a query, newest first. */
  public List<Backup> of(String uuid) throws IOException {
    return directory().resolve(uuid).children().stream()
        .map(Location::name)
        .filter(name -> name.matches("\\d{1,18}"))
        .map(name -> at(uuid, Long.parseLong(name)))
        .sorted(Comparator.comparingLong(Backup::timeMs).reversed())
        .toList();
  }

  /**
   * Deletes the backups that no restore point needs. A point needs the last backup before it.
   *
   * @param existing the UUIDs of the queries that exist
   */
  public void expire(Set<String> existing, Duration history, long nowMs) throws IOException {
    // The margin covers the time from the beginning of a backup to the next restore point.
    long intervalMs = history.toMillis() / PER_HISTORY;
    long reachMs = nowMs - history.toMillis() - intervalMs / 2;
    for (Location query : directory().children()) {
      boolean isNeeded = existing.contains(query.name()) && history.isPositive();
      List<Backup> backups = of(query.name());
      long oldestMs = isNeeded ? Long.MIN_VALUE : reachMs - intervalMs;
      for (Backup backup : backups) {
        if (backup.timeMs() < oldestMs || (backup.timeMs() < reachMs && !backup.isComplete())) {
          backup.delete();
        } else if (backup.timeMs() < reachMs) {
          oldestMs = backup.timeMs();
        }
      }
      if (backups.isEmpty() && !isNeeded) {
        query.delete();
      }
    }
  }
}
