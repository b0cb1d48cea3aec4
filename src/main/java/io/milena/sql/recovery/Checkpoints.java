package io.milena.sql.recovery;

import io.milena.common.files.AtomicFileWriter;
import io.milena.sql.catalog.Metastore;
import io.milena.sql.catalog.StoredQuery;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Utils;

/**
 * The checkpoints of one persistent query. Each run has a numbered directory of its own, and does
 * not depend on the files of earlier runs once it has completed a checkpoint.
 */
public record Checkpoints(Path directory) {

  /** The older checkpoints replace those whose transactions were aborted. */
  public static final int RETAINED = 3;

  /** Flink writes this file last and atomically, so it marks a complete checkpoint. */
  private static final String METADATA = "_metadata";

  private static final String CHECKPOINT_PREFIX = "chk-";

  private static final String QUERY = "query.json";
  private static final String SINK_ID = "sink.id";

  /** Creates the directory if necessary, and records the query that may use it. */
  public void assignTo(StoredQuery query) throws IOException {
    Files.createDirectories(directory);
    AtomicFileWriter.write(directory.resolve(QUERY), Metastore.toJson(query.withPaused(false)));
    AtomicFileWriter.syncDirectory(directory.getParent());
  }

  /**
   * Returns whether this server has created the query. The metastore alone is not trusted, because
   * any writer of its topic could run a query with another user's permissions.
   */
  public boolean isAssignedTo(StoredQuery query) {
    return assignee().filter(query.withPaused(false)::equals).isPresent();
  }

  /** Returns the query that the directory was assigned to, unless that cannot be read. */
  private Optional<StoredQuery> assignee() {
    try {
      return Optional.of(Metastore.parseQuery(Files.readString(directory.resolve(QUERY))));
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  /** Returns whether the query has written to no other topic. The first call records the ID. */
  public boolean belongsToSink(Uuid topicId) throws IOException {
    Path file = directory.resolve(SINK_ID);
    if (!Files.exists(file)) {
      AtomicFileWriter.write(file, topicId.toString());
    }
    return Files.readString(file).equals(topicId.toString());
  }

  /** Returns the file with the {@link QueryTotals}. */
  public Path totals() {
    return directory.resolve("totals.json");
  }

  /** Returns the directory for a new run, without creating it. */
  public RunDirectory nextRun() {
    return new RunDirectory(
        directory.resolve(
            Long.toString(runs().stream().mapToLong(Checkpoints::number).max().orElse(0) + 1)));
  }

  /** Returns the runs whose jobs may still be running. */
  public List<RunDirectory> leasedRuns() {
    return runs().stream().map(RunDirectory::new).filter(RunDirectory::hasLease).toList();
  }

  /** Returns the newest checkpoint or savepoint. */
  public Optional<Path> latest() {
    return all().reversed().stream().findFirst();
  }

  /**
   * Returns the time at which the newest checkpoint was completed, in milliseconds since the epoch.
   */
  public Optional<Long> latestTimeMs() {
    return latest()
        .map(checkpoint -> checkpoint.resolve(METADATA).toFile().lastModified())
        .filter(time -> time > 0);
  }

  /** Durably invalidates the newest checkpoint. */
  public void discardLatest() throws IOException {
    Path latest = latest().orElseThrow();
    Files.delete(latest.resolve(METADATA));
    AtomicFileWriter.syncDirectory(latest);
  }

  /** Deletes the finished runs that have none of the newest checkpoints. */
  public void prune(RunDirectory current) throws IOException {
    List<Path> retained = all().reversed().stream().limit(RETAINED).map(Path::getParent).toList();
    for (Path run : runs()) {
      if (!run.equals(current.path()) && !retained.contains(run)) {
        Utils.delete(run.toFile());
      }
    }
  }

  public void delete() throws IOException {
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
