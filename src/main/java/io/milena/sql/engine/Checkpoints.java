package io.milena.sql.engine;

import io.milena.files.AtomicFileWriter;
import io.milena.sql.catalog.Metastore;
import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.flink.Durability;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;

/**
 * The checkpoints of one persistent query. Each run has a numbered directory of its own, and does
 * not depend on the files of earlier runs once it has completed a checkpoint.
 */
record Checkpoints(Path directory) {

  /** Flink writes this file last and atomically, so it marks a complete checkpoint. */
  private static final String METADATA = "_metadata";

  private static final String CHECKPOINT_PREFIX = "chk-";

  private static final String QUERY = "query.json";

  /** Creates the directory if necessary, and records the query that may use it. */
  void assignTo(StoredQuery query) throws IOException {
    Files.createDirectories(directory);
    AtomicFileWriter.write(directory.resolve(QUERY), Metastore.toJson(query.withPaused(false)));
    AtomicFileWriter.syncDirectory(directory.getParent());
  }

  /**
   * Returns whether this server has created the query. The metastore alone is not trusted, because
   * any writer of its topic could run a query with another user's permissions.
   */
  boolean isAssignedTo(StoredQuery query) {
    try {
      return Metastore.parseQuery(Files.readString(directory.resolve(QUERY)))
          .equals(query.withPaused(false));
    } catch (IOException _) {
      return false;
    }
  }

  /** Returns the directory for a new run, without creating it. */
  Path nextRun() {
    return directory.resolve(
        Long.toString(runs().stream().mapToLong(Checkpoints::number).max().orElse(0) + 1));
  }

  /** Returns the newest checkpoint or savepoint. */
  Optional<Path> latest() {
    return all().reversed().stream().findFirst();
  }

  /**
   * Returns the time at which the newest checkpoint was completed, in milliseconds since the epoch.
   */
  Optional<Long> latestTimeMs() {
    return latest()
        .map(checkpoint -> checkpoint.resolve(METADATA).toFile().lastModified())
        .filter(time -> time > 0);
  }

  /** Durably invalidates the newest checkpoint. */
  void discardLatest() throws IOException {
    Path latest = latest().orElseThrow();
    Files.delete(latest.resolve(METADATA));
    AtomicFileWriter.syncDirectory(latest);
  }

  /** Deletes the finished runs that have none of the newest checkpoints. */
  void prune(Path currentRun) throws IOException {
    List<Path> retained =
        all().reversed().stream()
            .limit(Durability.RETAINED_CHECKPOINTS)
            .map(Path::getParent)
            .toList();
    for (Path run : runs()) {
      if (!run.equals(currentRun) && !retained.contains(run)) {
        Utils.delete(run.toFile());
      }
    }
  }

  void delete() throws IOException {
    Utils.delete(directory.toFile());
  }

  /** Returns the complete checkpoints, oldest first. A savepoint is the last one of its run. */
  private List<Path> all() {
    return runs().stream()
        .flatMap(run ->
            children(run)
                .filter(each -> Files.exists(each.resolve(METADATA)))
                .sorted(Comparator.comparingLong(Checkpoints::number)))
        .toList();
  }

  private List<Path> runs() {
    return children(directory)
        .filter(run -> number(run) < Long.MAX_VALUE)
        .sorted(Comparator.comparingLong(Checkpoints::number))
        .toList();
  }

  private static long number(Path path) {
    String digits = path.getFileName().toString().replace(CHECKPOINT_PREFIX, "");
    return digits.matches("\\d{1,18}") ? Long.parseLong(digits) : Long.MAX_VALUE;
  }

  private static Stream<Path> children(Path parent) {
    try (Stream<Path> children = Files.list(parent)) {
      return children.toList().stream();
    } catch (NoSuchFileException _) {
      return Stream.empty();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
