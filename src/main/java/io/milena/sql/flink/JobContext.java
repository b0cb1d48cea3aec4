package io.milena.sql.flink;

import static java.util.Objects.requireNonNull;

import io.milena.sql.format.RowCodec;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.SchemaCache;
import io.milena.sql.kafka.SkippedRecords;
import io.milena.sql.kafka.TableCache;
import io.milena.sql.model.Definition;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The objects that the operators of a job share with the server. Flink serializes operators, so
 * they find their context by its ID. This works only because the TaskManager is in the server's
 * process: a remote one would have to create the clients itself, and send results and progress over
 * the network.
 */
public final class JobContext {

  /** A job is backpressured when its client has not taken this many rows. */
  private static final int BUFFERED_ROWS_MAX = 1_024;

  private static final Map<String, JobContext> RUNNING = new ConcurrentHashMap<>();

  /** A row of a query's result, or the deletion of the row with its key. */
  public record Change(List<@Nullable Object> row, boolean isDeletion) {

    /** A change without columns, which only wakes the thread that waits for the next one. */
    public static final Change NONE = new Change(List.of(), false);
  }

  private final String id = UUID.randomUUID().toString();
  private final Cluster cluster;
  private final TableCache tables;
  private final SkippedRecords skipped;
  private final Progress progress = new Progress();
  private final Set<SkippedRecords> skippedInTables = ConcurrentHashMap.newKeySet();
  private final BlockingQueue<Change> results = new ArrayBlockingQueue<>(BUFFERED_ROWS_MAX);

  /** Creates the context of a job that has the permissions of {@code cluster}. */
  public JobContext(Cluster cluster, TableCache tables, SkippedRecords skipped) {
    this.cluster = cluster;
    this.tables = tables;
    this.skipped = skipped;
  }

  static JobContext of(String id) {
    return requireNonNull(RUNNING.get(id), "the query has ended");
  }

  void register() {
    RUNNING.put(id, this);
  }

  void unregister() {
    RUNNING.remove(id);
  }

  String id() {
    return id;
  }

  Cluster cluster() {
    return cluster;
  }

  SkippedRecords skipped() {
    return skipped;
  }

  RowCodec codec(Definition definition) {
    return new RowCodec(definition, new SchemaCache(cluster.schemas()));
  }

  TableCache.Lease lease(Definition table) {
    TableCache.Lease lease = tables.lease(cluster, table);
    skippedInTables.add(lease.table().skipped());
    return lease;
  }

  public Progress progress() {
    return progress;
  }

  /** Returns the rows that a query has produced for its client. */
  public BlockingQueue<Change> results() {
    return results;
  }

  /** Returns the records that the job has skipped, and those that its tables lack. */
  public List<SkippedRecords> allSkipped() {
    return Stream.concat(Stream.of(skipped), skippedInTables.stream()).toList();
  }
}
