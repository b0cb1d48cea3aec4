package io.milena.sql.engine;

import io.milena.common.budget.SharedBudget;
import io.milena.sql.embedded.EmbeddedFlink;
import io.milena.sql.embedded.LocalJob;
import io.milena.sql.flink.JobContext;
import io.milena.sql.flink.JobPlanner;
import io.milena.sql.flink.Offsets;
import io.milena.sql.flink.ResultBuffer;
import io.milena.sql.flink.StreamScan;
import io.milena.sql.flink.Tolerance;
import io.milena.sql.format.RecordText;
import io.milena.sql.format.RowCodec;
import io.milena.sql.kafka.CachedSchemas;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.MaterializedTable;
import io.milena.sql.kafka.SkippedRecords;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.kafka.TableCache;
import io.milena.sql.kafka.Topic;
import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.plan.DirectQuery;
import io.milena.sql.plan.Mode;
import io.milena.sql.plan.RowCounters;
import io.milena.sql.plan.Scan;
import io.milena.sql.plan.Translation;
import io.milena.sql.syntax.Statement;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.jspecify.annotations.Nullable;

/** Runs the queries whose rows go to a client, each on the thread of its request. */
final class ClientQueries {

  /** The number of queries that can run at the same time, not counting pull queries. */
  static final int QUERIES_MAX = 24;

  /** The interval at which an idle query checks whether it was closed or its client has left. */
  private static final Duration POLL_TIMEOUT = Duration.ofMillis(250);

  /** The interval at which the permissions and the topics of a running query are checked. */
  private static final Duration VERIFY_INTERVAL = Duration.ofSeconds(5);

  private static final List<Column> PRINTED =
      List.of(
          Column.value("ROWTIME", Primitive.TIMESTAMP),
          Column.value("PARTITION", Primitive.INTEGER),
          Column.value("OFFSET", Primitive.BIGINT),
          Column.value("KEY", Primitive.STRING),
          Column.value("VALUE", Primitive.STRING));

  private final EmbeddedFlink flink;
  private final TableCache tables;
  private final PersistentQueries persistent;

  /** The capacity and the reserve together are {@link #QUERIES_MAX}, because slots are limited. */
  private final SharedBudget capacity =
      new SharedBudget(QUERIES_MAX * 2 / 3, "one-shot and push queries");

  /** The users of the running queries, by query ID. A query stops when its entry is removed. */
  private final Map<String, User> running = new ConcurrentHashMap<>();

  ClientQueries(EmbeddedFlink flink, TableCache tables, PersistentQueries persistent) {
    this.flink = flink;
    this.tables = tables;
    this.persistent = persistent;
  }

  boolean close(User user, String queryId) {
    User owner = running.get(queryId);
    return owner != null && user.owns(owner.name()) && running.remove(queryId) != null;
  }

  void select(Request request, Translation translation, RowSink sink)
      throws IOException, InterruptedException {
    List<String> late = new ArrayList<>();
    for (Scan scan : translation.scans()) {
      if (translation.mode() == Mode.ONE_SHOT || scan.kind() == Scan.Kind.LOOKUP) {
        late.addAll(persistent.graph().awaitStatements(scan.definition().topic()));
      }
    }
    String incomplete =
        "The result would be incomplete, because %s had not caught up. See SHOW QUERIES."
            .formatted(String.join(", ", late));
    if (!late.isEmpty() && !toleratesErrors(request)) {
      throw new StatementException(
          incomplete + " Try again, or SET 'errors.tolerance' = 'all' to read the rows so far.");
    }
    if (translation.direct() == null || !translation.isPull()) {
      runJob(request, translation, sink);
    } else {
      pull(request, translation, translation.direct(), sink);
    }
    if (!late.isEmpty()) {
      sink.warning(incomplete);
    }
  }

  private static boolean toleratesErrors(Request request) {
    return Setting.toleratesErrors(request.session().settings());
  }

  /** Fails a query that has skipped records. */
  private static void requireNone(List<String> warnings) {
    if (!warnings.isEmpty()) {
      throw new StatementException(
          "The result would be incomplete. %s Correct the columns or the query, or SET 'errors.tolerance' = 'all' to skip such records."
              .formatted(String.join(" ", warnings)));
    }
  }

  private void pull(Request request, Translation translation, DirectQuery query, RowSink sink)
      throws IOException {
    Scan scan = translation.scans().getFirst();
    Definition definition = scan.definition();
    List<List<@Nullable Object>> rows;
    List<String> warnings = new ArrayList<>();
    try (TableCache.Lease lease = tables.lease(request.cluster(), definition)) {
      MaterializedTable table = lease.table();
      table.refresh();
      List<?> key = query.key();
      rows =
          key == null
              ? table.rows()
              : table.lookUp(RowCodec.indexes(definition, Column.Role.KEY), key);
      table.skipped().warning().ifPresent(warnings::add);
    }
    SkippedRecords skipped = new SkippedRecords(request.cluster().deadLetters(), false, "invalid");
    rows = skipped.retainValid(rows, scan.used());
    skipped.warning().ifPresent(warnings::add);
    boolean isStrict = !toleratesErrors(request);
    if (isStrict) {
      requireNone(warnings);
    }
    Translation.Output output = translation.output();
    sink.header("pull_" + UUID.randomUUID(), output.columns().subList(0, output.visible()), false);
    long remaining = Objects.requireNonNullElse(output.limit(), Long.MAX_VALUE);
    RowCounters counters = new RowCounters();
    for (Iterator<List<@Nullable Object>> each = rows.iterator();
        remaining > 0 && each.hasNext(); ) {
      List<?> row = query.apply(each.next(), counters);
      if (isStrict && counters.errors() > 0) {
        throw new StatementException(counters.failure().orElseThrow());
      }
      if (row != null) {
        sink.row(row.subList(0, output.visible()), false);
        remaining--;
      }
    }
    for (String warning : warnings) {
      sink.warning(warning);
    }
    var _ = send(counters.warning(), sink);
  }

  /** Sends a warning if there is one, and returns whether there is. */
  private static boolean send(Optional<String> warning, RowSink sink) throws IOException {
    if (warning.isPresent()) {
      sink.warning(warning.get());
    }
    return warning.isPresent();
  }

  private void runJob(Request request, Translation translation, RowSink sink)
      throws IOException, InterruptedException {
    String id = admit(request.user());
    LocalJob job = null;
    try {
      JobContext context =
          new JobContext(
              "select",
              translation,
              request.cluster(),
              tables,
              Tolerance.of(toleratesErrors(request)),
              translation.mode() == Mode.PUSH ? persistent.graph() : null);
      List<Topic> topics =
          translation.scans().stream()
              .map(scan -> request.cluster().require(scan.definition().topic(), AclOperation.READ))
              .toList();
      Offsets offsets = offsets(request, translation, topics);
      job =
          translation.direct() == null
              ? flink.submit(JobPlanner.forClient(context, offsets))
              : flink.scan(new StreamScan(context, translation.direct(), offsets));
      Translation.Output output = translation.output();
      if (output.updating()) {
        sink.updatesBy(output.key());
      }
      sink.header(
          id, output.columns().subList(0, output.visible()), translation.mode() == Mode.PUSH);
      // A push query never has a final result, so a warning suffices if its client gets it.
      boolean isStrict =
          !toleratesErrors(request) && (translation.mode() == Mode.ONE_SHOT || !sink.hasWarnings());
      deliver(
          whileAllowed(id, request.cluster(), topics), job, context, translation, isStrict, sink);
    } finally {
      running.remove(id);
      if (job == null) {
        release(request.user());
      } else {
        job.cancel();
        job.end().thenRun(() -> release(request.user()));
      }
    }
  }

  private String admit(User user) {
    capacity.acquire(
        tenant(user),
        1,
        reason ->
            new StatementException(
                "The server cannot run another query: " + reason + ". Try again later."));
    String id = "transient_" + UUID.randomUUID();
    running.put(id, user);
    return id;
  }

  private void release(User user) {
    capacity.release(tenant(user), 1);
  }

  /** The server does not know the addresses of clients, so all anonymous ones are one tenant. */
  private static String tenant(User user) {
    return "user " + user.name();
  }

  private boolean isOpen(String id) {
    User user = running.get(id);
    if (user != null) {
      user.requireExistence();
    }
    return user != null;
  }

  /** Returns whether a query is open, and throws once it may no longer read one of its topics. */
  private BooleanSupplier whileAllowed(String id, Cluster cluster, List<Topic> topics) {
    AtomicLong verifiedNanos = new AtomicLong(System.nanoTime());
    return () -> {
      if (System.nanoTime() - verifiedNanos.get() > VERIFY_INTERVAL.toNanos()) {
        try {
          topics.forEach(topic -> cluster.requireUnchanged(topic.name(), topic.id().toString()));
        } catch (StatementException failure) {
          if (!failure.isRetriable()) {
            throw failure;
          }
        }
        verifiedNanos.set(System.nanoTime());
      }
      return isOpen(id);
    };
  }

  private static Offsets offsets(Request request, Translation translation, List<Topic> topics) {
    List<TopicPartition> partitions =
        topics.stream().flatMap(topic -> topic.partitions().stream()).toList();
    if (translation.mode() == Mode.ONE_SHOT) {
      return new Offsets(Map.of(), request.cluster().endOffsets(partitions));
    }
    boolean isLatest = Setting.OFFSET_RESET.in(request.session().settings()).equals("latest");
    return new Offsets(isLatest ? request.cluster().endOffsets(partitions) : Map.of(), Map.of());
  }

  private void deliver(
      BooleanSupplier isOpen,
      LocalJob job,
      JobContext context,
      Translation translation,
      boolean isStrict,
      RowSink sink)
      throws IOException, InterruptedException {
    Translation.Output output = translation.output();
    boolean isPush = translation.mode() == Mode.PUSH;
    ResultBuffer results = context.results();
    job.end().thenRun(results::wakeUp);
    Set<String> warnings = new HashSet<>();
    // Other errors have skipped their rows, and are reported with those.
    boolean hasReportedErrors = !context.makesErrorsNull();
    long remaining = Objects.requireNonNullElse(output.limit(), Long.MAX_VALUE);
    while (remaining > 0 && isOpen.getAsBoolean() && !(job.end().isDone() && results.isEmpty())) {
      ResultBuffer.Change change = results.poll(Duration.ZERO);
      if (change == null && !job.end().isDone()) {
        if (isPush && warnings.isEmpty()) {
          warn(context, warnings, sink);
        }
        if (isPush && !hasReportedErrors) {
          hasReportedErrors = send(context.counters().warning(), sink);
        }
        sink.flush();
        change = results.poll(POLL_TIMEOUT);
      }
      if (isStrict && context.hasSkipped()) {
        requireNone(context.warnings());
      }
      if (change != null) {
        sink.row(visible(change, output), change.isDeletion());
        remaining--;
      }
    }
    if (isStrict && remaining > 0) {
      requireNone(context.warnings());
    }
    warn(context, warnings, sink);
    if (!hasReportedErrors) {
      var _ = send(context.counters().warning(), sink);
    }
    Optional<Throwable> failure = job.end().getNow(Optional.empty());
    if (failure.isPresent() && remaining > 0) {
      throw new StatementException(
          "The query failed: " + StatementException.describe(failure.get()), failure.get());
    }
  }

  private static List<?> visible(ResultBuffer.Change change, Translation.Output output) {
    return change.isDeletion()
        ? IntStream.range(0, output.visible())
            .mapToObj(i -> output.key().contains(i) ? change.row().get(i) : null)
            .toList()
        : change.row().subList(0, output.visible());
  }

  private static void warn(JobContext context, Set<String> sent, RowSink sink) throws IOException {
    List<String> warnings =
        Stream.concat(context.warnings().stream(), Stream.ofNullable(context.report().problem()))
            .toList();
    for (String warning : warnings) {
      if (sent.add(warning)) {
        sink.warning(warning);
      }
    }
  }

  void print(Request request, Statement.Print print, RowSink sink) throws IOException {
    Cluster cluster = request.cluster();
    Topic topic =
        cluster.require(
            request.catalog().findTopic(print.topic()).orElse(print.topic().text()),
            AclOperation.READ);
    Map<TopicPartition, Long> starts =
        print.fromBeginning() ? Map.of() : cluster.endOffsets(topic.partitions());
    RecordText text = new RecordText(topic.name(), new CachedSchemas(cluster.schemas()));
    KafkaConsumer<byte[], byte[]> consumer = cluster.consumer("print", topic.partitions());
    String id = null;
    try {
      id = admit(request.user());
      starts.forEach(consumer::seek);
      sink.header(id, PRINTED, true);
      long remaining = Objects.requireNonNullElse(print.limit(), Long.MAX_VALUE);
      BooleanSupplier isOpen = whileAllowed(id, cluster, List.of(topic));
      for (long seen = 0; remaining > 0 && isOpen.getAsBoolean(); ) {
        sink.flush();
        for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL_TIMEOUT)) {
          if (seen++ % print.interval() == 0 && remaining-- > 0) {
            sink.row(
                Arrays.asList(
                    Instant.ofEpochMilli(record.timestamp()),
                    record.partition(),
                    record.offset(),
                    text.of(record, true),
                    text.of(record, false)),
                false);
          }
        }
      }
    } finally {
      Cluster.close(consumer);
      if (id != null) {
        running.remove(id);
        release(request.user());
      }
    }
  }
}
