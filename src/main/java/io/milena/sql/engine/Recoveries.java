package io.milena.sql.engine;

import io.milena.sql.catalog.Cut;
import io.milena.sql.catalog.Metastore;
import io.milena.sql.catalog.Rebuild;
import io.milena.sql.catalog.Rebuild.Phase;
import io.milena.sql.catalog.StoredBackup;
import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.flink.CheckpointContent;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.SourceHistory;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.kafka.StreamDiff;
import io.milena.sql.kafka.Topic;
import io.milena.sql.model.Definition;
import io.milena.sql.plan.PlanVersion;
import io.milena.sql.plan.Routine;
import io.milena.sql.plan.Scan;
import io.milena.sql.plan.Translation;
import io.milena.sql.recovery.Backups;
import io.milena.sql.recovery.Checkpoints;
import io.milena.sql.recovery.Location;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Continues the queries whose checkpoints are ahead of a restored cluster, or were erased. Such a
 * query gets a new UUID and becomes a rebuild. That starts from a backup or else from the
 * beginning, and gives the sink what it lacks. No file of another cluster is changed, because its
 * servers may still run. This class is not thread-safe.
 */
final class Recoveries {

  private static final Logger LOG = LoggerFactory.getLogger(Recoveries.class);

  /**
   * Where a query starts again.
   *
   * @param backup null for the beginning
   * @param sinkOffsets the offsets of a stream at that point, or null for a table
   */
  private record Start(Backups.@Nullable Backup backup, @Nullable List<Long> sinkOffsets) {}

  private final QueryHost host;
  private final Metastore metastore;
  private final Function<String, User> users;
  private final StagingTopics staging;

  /** The UUIDs of the queries that need no further check until they need a job. */
  private final Set<String> checked = new HashSet<>();

  Recoveries(QueryHost host, Metastore metastore, Function<String, User> users) {
    this.host = host;
    this.metastore = metastore;
    this.users = users;
    this.staging = new StagingTopics(users);
  }

  /** Returns whether a query needs no backup, because it reads only tables that keep their rows. */
  static boolean canStartOver(StoredQuery query, Cluster cluster) {
    return QueryRun.translate(query).scans().stream()
        .allMatch(scan ->
            scan.kind() == Scan.Kind.CHANGELOG
                && SourceHistory.keepsAllRows(cluster, source(query, scan, cluster)));
  }

  private static Topic source(StoredQuery query, Scan scan, Cluster cluster) {
    String name = scan.definition().topic();
    return cluster.requireUnchanged(name, query.topicIds().getOrDefault(name, ""));
  }

  /** Returns how the rows in the stream of a query can be compared with those of its replay. */
  static StreamDiff.Trust trust(StoredQuery query, Metastore.Snapshot stored, Cluster cluster) {
    Translation translation = QueryRun.translate(query);
    if (translation.scans().stream()
        .filter(scan -> scan.kind() == Scan.Kind.LOOKUP)
        .anyMatch(scan ->
            SourceHistory.loss(cluster, source(query, scan, cluster), scan.kind(), List.of())
                .isPresent())) {
      return StreamDiff.Trust.OTHER_INPUT;
    }
    List<StoredQuery> others = otherWriters(query, stored);
    boolean isRepeatable =
        !translation.stateful()
            && query.joinedTables().isEmpty()
            && translation.routines().values().stream()
                .noneMatch(
                    routine -> routine instanceof Routine.Scalar scalar && !scalar.deterministic());
    // The timestamps of other topics' records distinguish their rows, unlike those in a column.
    boolean isDistinct =
        others.stream()
            .allMatch(other ->
                query.sink().timestamp() == null
                    && query.sources().stream()
                        .allMatch(
                            source -> source.timestamp() == null && !other.reads(source.topic())));
    if (QueryRun.timing(query).dependsOnArrival()) {
      return StreamDiff.Trust.NONE;
    } else if (others.isEmpty()) {
      return StreamDiff.Trust.OWN_ROWS;
    }
    return isRepeatable && isDistinct ? StreamDiff.Trust.EQUAL_ROWS : StreamDiff.Trust.NONE;
  }

  /** Returns the other queries that write to the topic of a query. */
  static List<StoredQuery> otherWriters(StoredQuery query, Metastore.Snapshot stored) {
    return stored.queries().values().stream()
        .filter(other ->
            other.sink().topic().equals(query.sink().topic()) && !other.uuid().equals(query.uuid()))
        .toList();
  }

  /** Forgets the queries that no longer exist. */
  void retain(Set<String> uuids) {
    checked.retainAll(uuids);
  }

  /**
   * Replaces or removes the entry of a query without a job if that is necessary, and returns
   * whether it was.
   *
   * @throws StatementException if the query cannot continue with exact results
   */
  boolean recover(StoredQuery query) throws IOException {
    if (!query.needsJob() && checked.contains(query.uuid())) {
      return false;
    }
    Location root = host.rootOf(query).orElseThrow();
    Checkpoints old = new Checkpoints(root.resolve(query.uuid()));
    String clusterId = metastore.clusterId();
    if (host.shared() != null && !host.root().name().equals(clusterId)) {
      throw new StatementException("The cluster has a new ID. Restart the SQL server.");
    }
    boolean isRestored = !root.equals(host.root()) || old.belongsToOtherCluster(clusterId);
    if (!isRestored && !(query.needsJob() && old.isErased())) {
      checked.add(query.uuid());
      return false;
    }
    Metastore.Snapshot stored = metastore.read();
    if (stored.query(query.uuid()).isEmpty() || stored.successor(query).isPresent()) {
      return false; // A rebuild takes its place.
    }
    List<Backups.Backup> backups =
        new Backups(root).of(query.uuid()).stream().filter(backup -> backup.isOf(query)).toList();
    if (!old.isAssignedTo(query) && backups.isEmpty()) {
      throw failure(query, "%s has neither its checkpoints nor a backup".formatted(root));
    }
    users.apply(query.owner()).requireExistence();
    StoredQuery predecessor = query.predecessor().flatMap(stored::query).orElse(null);
    if (query.phase() == Phase.ABANDONED
        || (predecessor != null && (query.takesOverStream() || !query.feedsSink()))) {
      LOG.warn(
          "The rebuild by query {} was not complete at the restore point. Repeat its statement.",
          query.id());
      staging.delete(query);
      metastore.putQuery(query.id(), null);
    } else {
      requireOnlyWriterOfTable(query, stored);
      long newestMs = stored.backups().getOrDefault(query.uuid(), new StoredBackup(0)).timeMs();
      Start start =
          start(
              query, old, backups.stream().filter(backup -> backup.timeMs() <= newestMs).toList());
      if (predecessor != null) {
        metastore.putQuery(predecessor.id(), null);
        metastore.forgetCheckpoints(predecessor);
      }
      restart(query, start);
    }
    metastore.forgetCheckpoints(query);
    if (isRestored) {
      LOG.info("This cluster no longer needs the checkpoints in {}", old.directory());
    } else {
      old.delete();
    }
    return true;
  }

  /** The recovery of a table deletes every row that its query does not produce. */
  private static void requireOnlyWriterOfTable(StoredQuery query, Metastore.Snapshot stored) {
    for (StoredQuery other : otherWriters(query, stored)) {
      if (query.sink().kind() == Definition.Kind.TABLE
          && !other.sink().name().equals(query.sink().name())) {
        throw failure(query, "query %s writes to its topic too".formatted(other.id()));
      }
    }
  }

  private Start start(StoredQuery query, Checkpoints old, List<Backups.Backup> backups)
      throws IOException {
    Cluster cluster = users.apply(query.owner()).cluster();
    Translation translation = QueryRun.translate(query);
    boolean isStream = query.sink().kind() == Definition.Kind.STREAM;
    Topic sink = cluster.require(query.sink().topic(), AclOperation.WRITE);
    for (Backups.Backup backup : backups) {
      Optional<Location> savepoint = backup.savepoint();
      List<Long> offsets = isStream ? backup.sinkOffsets() : null;
      if (savepoint.isPresent()
          && covers(
              cluster,
              query,
              new CheckpointContent(savepoint.get()).cut(translation),
              backup.timeMs())
          && (offsets == null || reaches(cluster, sink.offsets(offsets)))) {
        return new Start(backup, offsets);
      }
    }
    // Release 0.5.0 replaced a query without state, and left no trace of that.
    boolean mayBeReplaced =
        old.isReplaced()
            || query.predecessor().isPresent()
            || (PlanVersion.V2.name().equals(query.planVersion()) && !translation.stateful());
    if (isStream && (!old.isAssignedTo(query) || mayBeReplaced)) {
      throw failure(
          query, "no backup fits, and an earlier statement may have written some of its rows");
    }
    for (Scan scan : translation.scans()) {
      Topic topic = source(query, scan, cluster);
      List<Long> needed =
          scan.kind() == Scan.Kind.RECORDS
              ? query.startOffsets().getOrDefault(topic.name(), List.of())
              : List.of();
      Optional<String> loss = SourceHistory.loss(cluster, topic, scan.kind(), needed);
      // The rows of a stream are compared, so only the missing ones depend on a table's history.
      if (loss.isPresent() && !(isStream && scan.kind() == Scan.Kind.LOOKUP)) {
        throw failure(query, "no backup fits, and " + loss.get());
      }
    }
    return new Start(null, isStream ? List.of() : null);
  }

  /** Returns whether the sources have the records on both sides of a backup's cut. */
  private static boolean covers(Cluster cluster, StoredQuery query, Cut cut, long timeMs) {
    Duration age = Duration.ofMillis(Math.max(0, System.currentTimeMillis() - timeMs));
    for (Scan scan : StreamRebuild.streams(QueryRun.translate(query))) {
      Topic topic = source(query, scan, cluster);
      Map<TopicPartition, Long> offsets = cut.of(scan.name()).offsetsIn(topic.name());
      if (!reaches(cluster, offsets)
          || (scan.kind() == Scan.Kind.CHANGELOG
              && SourceHistory.mayLackTombstones(cluster, topic, offsets, age))) {
        return false;
      }
    }
    return true;
  }

  private static boolean reaches(Cluster cluster, Map<TopicPartition, Long> offsets) {
    return cluster.highWatermarks(offsets.keySet()).entrySet().stream()
        .allMatch(end -> end.getValue() >= offsets.getOrDefault(end.getKey(), 0L));
  }

  private void restart(StoredQuery query, Start start) throws IOException {
    // A repeated attempt gets the same UUID, so that an interrupted one leaves no copy of the
    // state.
    UUID uuid = UUID.nameUUIDFromBytes(Utils.utf8(metastore.clusterId() + query.uuid()));
    StoredQuery draft =
        query
            .on(host.serverId(), uuid.toString())
            .rebuilding(new Rebuild(Phase.FINISHING, "", null, null, null), query.startOffsets());
    Checkpoints checkpoints = host.checkpoints(draft);
    StoredQuery next;
    try {
      checkpoints.delete();
      // The readers of the sink wait for a rebuild in this phase.
      next =
          draft.rebuilding(
              new Rebuild(
                  Phase.FINISHING,
                  staging.create(draft).id().toString(),
                  null,
                  null,
                  start.sinkOffsets()),
              query.startOffsets());
      checkpoints.assignTo(next);
      if (start.backup() != null) {
        start.backup().copyTo(checkpoints);
        if (new Checkpoints(host.rootOf(query).orElseThrow().resolve(query.uuid())).isReplaced()
            || query.predecessor().isPresent()) {
          checkpoints.markReplaced();
        }
      }
      if (QueryRun.isExactlyOnce(query)) {
        users
            .apply(query.owner())
            .cluster()
            .abortTransactions(QueryRun.transactionalIdPrefix(query));
      }
      if (query.rebuilds()) {
        staging.delete(query);
      }
    } catch (IOException | StatementException failure) {
      Utils.closeQuietly(checkpoints::delete, "the checkpoints of a failed recovery");
      Utils.closeQuietly(() -> staging.delete(draft), "the topic of a failed recovery");
      throw failure;
    }
    metastore.putQuery(query.id(), next);
    LOG.info(
        "Query {} is recovered from {}",
        query.id(),
        start.backup() == null ? "the beginning of its sources" : start.backup().directory());
  }

  private static StatementException failure(StoredQuery query, String cause) {
    return new StatementException(
        "The query cannot be recovered after the restore of the cluster or the erasure of its state, because %s. %s"
            .formatted(
                cause,
                query.sink().kind() == Definition.Kind.TABLE
                    ? "Repeat its statement with CREATE OR REPLACE."
                    : "TERMINATE it, and create it again with 'auto.offset.reset' = 'latest', or"
                        + " under another name."));
  }
}
