package io.milena.sql.recovery;

import static java.util.stream.Collectors.joining;

import io.milena.sql.catalog.Metastore;
import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.kafka.StatementException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/**
 * The checkpoints of one persistent query. Each run has a numbered directory of its own, and does
 * not depend on the files of earlier runs once it has completed a checkpoint.
 *
 * <p>Several servers may believe that they own the query. The order of the runs decides between
 * them: a run changes only its own files and those of earlier runs.
 */
public record Checkpoints(Location directory) {

  /** The older checkpoints replace those whose transactions were aborted. */
  public static final int RETAINED = 3;

  static final String QUERY = "query.json";

  /** Flink writes this file last and atomically, so it marks a complete checkpoint. */
  public static final String METADATA = "_metadata";

  private static final String SINK_ID = "sink.id";
  private static final String CLUSTER_ID = "cluster.id";
  private static final String ERASED = "erased";
  private static final String REPLACED = "replaced";
  private static final String INSERTED = "inserted";

  /** The suffix of a run distinguishes those that two servers have given the same number. */
  private static final Pattern NUMBERED = Pattern.compile("(?:chk-)?(\\d{1,18})(?:-\\w+)?");

  private static final Comparator<Location> OLDEST_FIRST =
      Comparator.comparingLong(Checkpoints::number).thenComparing(Location::name);

  /**
   * Creates the directory if necessary, and records the query that may use it. While that is being
   * replaced, the metastore can have either definition, so both must be given.
   */
  public void assignTo(StoredQuery... definitions) throws IOException {
    directory
        .resolve(QUERY)
        .write(
            Stream.of(definitions)
                .map(query -> Metastore.toJson(identity(query)))
                .collect(joining("\n")));
  }

  /**
   * Returns whether a server with access to the directory has created the query. The metastore
   * alone is not trusted, because any writer of its topic could run a query with another user's
   * permissions.
   *
   * @throws UncheckedIOException if the directory is unavailable
   */
  public boolean isAssignedTo(StoredQuery query) {
    try {
      return directory
          .resolve(QUERY)
          .read()
          .orElse("")
          .lines()
          .anyMatch(line -> describes(line, query));
    } catch (IOException unavailable) {
      throw new UncheckedIOException(unavailable);
    }
  }

  private static boolean describes(String json, StoredQuery query) {
    try {
      return Metastore.parseQuery(json).equals(identity(query));
    } catch (IOException _) {
      return false;
    }
  }

  private static StoredQuery identity(StoredQuery query) {
    return query.withoutProgress().withoutPlacement();
  }

  /** Returns whether the query has written to no other topic. The first call records the ID. */
  public boolean belongsToSink(Uuid topicId) throws IOException {
    return belongsTo(directory.resolve(SINK_ID), topicId.toString());
  }

  /** Returns whether the query has run on no other cluster. The first call records the ID. */
  public boolean belongsToCluster(String clusterId) throws IOException {
    return belongsTo(directory.resolve(CLUSTER_ID), clusterId);
  }

  /** Returns whether the query has run on another cluster. */
  public boolean belongsToOtherCluster(String clusterId) throws IOException {
    return directory.resolve(CLUSTER_ID).read().filter(id -> !id.equals(clusterId)).isPresent();
  }

  /** Records that another statement has written the earlier rows of the query's stream. */
  public void markReplaced() throws IOException {
    directory.resolve(REPLACED).write("");
  }

  public boolean isReplaced() throws IOException {
    return directory.resolve(REPLACED).exists();
  }

  /** Records that {@code INSERT ... VALUES} has added rows to the query's table. */
  public void markInsertedRows() throws IOException {
    directory.resolve(INSERTED).write("");
  }

  public boolean hasInsertedRows() throws IOException {
    return directory.resolve(INSERTED).exists();
  }

  /** Deletes all runs, and records that the query must be rebuilt before it can continue. */
  public void erase() throws IOException {
    directory.resolve(ERASED).write("");
    for (Location run : runs()) {
      run.delete();
    }
  }

  public boolean isErased() throws IOException {
    return directory.resolve(ERASED).exists();
  }

  /** Copies the savepoint from which the first run resumes. It has no subdirectories. */
  void seed(Location savepoint) throws IOException {
    Location copy = directory.resolve("0").resolve(savepoint.name());
    for (Location file : savepoint.children()) {
      try (InputStream content = file.open()) {
        copy.resolve(file.name()).write(content);
      }
    }
  }

  private static boolean belongsTo(Location file, String id) throws IOException {
    Optional<String> recorded = file.read();
    if (recorded.isEmpty()) {
      file.write(id);
    }
    return recorded.map(id::equals).orElse(true);
  }

  /** Returns the file with the {@link QueryTotals}. */
  public Location totals() {
    return directory.resolve("totals.json");
  }

  /** Returns the directory for a new run, without creating it. */
  public RunDirectory nextRun() throws IOException {
    long number = runs().stream().mapToLong(Checkpoints::number).max().orElse(0) + 1;
    return new RunDirectory(
        directory.resolve(
            number + "-" + HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong())));
  }

  /**
   * Grants a run its lease, and fences all earlier ones. If two runs begin at the same time, at
   * least one finds the other, because each lists the runs after it has written its lease.
   *
   * @return the checkpoint from which the run must resume, if the query has one
   * @throws StatementException if a later run has begun
   */
  public Optional<Location> begin(RunDirectory run) throws IOException {
    run.grantLease();
    for (Location other : runs().reversed()) {
      if (OLDEST_FIRST.compare(other, run.path()) > 0) {
        run.revokeLease();
        throw new StatementException("Another SQL server has started the query at the same time.");
      } else if (!other.equals(run.path())) {
        new RunDirectory(other).revokeLease();
      }
    }
    return latest();
  }

  /** Returns the newest checkpoint or savepoint. */
  public Optional<Location> latest() throws IOException {
    return newest(runs(), 1).stream().findFirst();
  }

  /**
   * Returns the time at which the newest checkpoint was completed, in milliseconds since the epoch.
   */
  public Optional<Long> latestTimeMs() throws IOException {
    Optional<Location> latest = latest();
    return latest.isEmpty() ? Optional.empty() : latest.get().resolve(METADATA).modifiedMs();
  }

  /**
   * Durably invalidates the newest checkpoint, whose transaction a run has failed to commit. It
   * remains if that run is fenced, because a later one may then have committed the transaction.
   */
  public void discardLatest(RunDirectory failed) throws IOException {
    Optional<Location> latest = latest();
    if (latest.isPresent() && failed.hasLease()) {
      latest.get().resolve(METADATA).delete();
    }
  }

  /** Deletes the runs before the current one that have none of the newest checkpoints. */
  public void prune(RunDirectory current) throws IOException {
    List<Location> runs = runs();
    List<Location> earlier =
        runs.stream().filter(run -> OLDEST_FIRST.compare(run, current.path()) < 0).toList();
    if (earlier.isEmpty()) {
      return;
    }
    List<Location> retained = newest(runs, RETAINED).stream().map(Location::parent).toList();
    for (Location run : earlier) {
      if (!retained.contains(run)) {
        run.delete();
      }
    }
  }

  public void delete() throws IOException {
    directory.delete();
  }

  /** Returns complete checkpoints, newest first. A savepoint is the last one of its run. */
  private static List<Location> newest(List<Location> runs, int count) throws IOException {
    List<Location> found = new ArrayList<>();
    for (Location run : runs.reversed()) {
      for (Location each : run.children().stream().sorted(OLDEST_FIRST.reversed()).toList()) {
        if (each.name().matches("(chk|savepoint)-.*") && each.resolve(METADATA).exists()) {
          found.add(each);
        }
        if (found.size() == count) {
          return found;
        }
      }
    }
    return found;
  }

  List<Location> runs() throws IOException {
    return directory.children().stream()
        .filter(run -> number(run) < Long.MAX_VALUE)
        .sorted(OLDEST_FIRST)
        .toList();
  }

  private static long number(Location path) {
    Matcher name = NUMBERED.matcher(path.name());
    return name.matches() ? Long.parseLong(name.group(1)) : Long.MAX_VALUE;
  }
}
