package io.milena.connect.search;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.toSet;

import io.milena.common.Backoff;
import io.milena.connect.search.SearchEngine.Outcome;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.metrics.Gauge;
import org.apache.kafka.common.metrics.PluginMetrics;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.sink.ErrantRecordReporter;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.sink.SinkTask;
import org.apache.kafka.connect.sink.SinkTaskContext;
import org.jspecify.annotations.Nullable;

/**
 * Sends each batch before it accepts the next, so every committed record is in the index or was
 * reported as an error. While the engine is unavailable, Connect retries the batch with backoff.
 *
 * <p>A stored document can have a version that is not below a record's offset: the index was filled
 * earlier, it has another writer, the topic was recreated, records are redelivered after a crash,
 * or another task has taken over. The task excludes the last case by confirming its {@link
 * Ownership} after it has learned the version. It then writes the next version, which fails if the
 * document has changed meanwhile. That is also correct for redelivered records, because the later
 * ones follow.
 */
public final class SearchSinkTask extends SinkTask {

  /**
   * The plugin metric (KIP-877) that counts the effect of {@code behavior.on.null.values=ignore}.
   */
  public static final String IGNORED_TOMBSTONES = "ignored-tombstones-total";

  private static final Backoff BACKOFF = new Backoff(100, 5_000);

  /** Another writer can raise a version again between two requests. */
  private static final int CONFLICT_ROUNDS_MAX = 5;

  private final AtomicLong ignoredTombstones = new AtomicLong();
  private final LongSupplier clockMs;
  private final Function<SinkTaskContext, Consumer<?, ?>> consumers;
  private @Nullable Ownership ownership;
  private @Nullable SearchEngine engine;
  private @Nullable BulkActions actions;
  private @Nullable Indexes indexes;
  private boolean isIndexExclusive;
  private boolean isReadable;
  private long pauseMs;

  private record Write(SinkRecord record, BulkAction action) {
    TopicPartition partition() {
      return new TopicPartition(record.originalTopic(), record.originalKafkaPartition());
    }
  }

  private record Rejection(SinkRecord record, DataException reason) {}

  public SearchSinkTask() {
    this(() -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime()), Ownership::consumerOf);
  }

  SearchSinkTask(LongSupplier clockMs, Function<SinkTaskContext, Consumer<?, ?>> consumers) {
    this.clockMs = clockMs;
    this.consumers = consumers;
  }

  @Override
  public void start(Map<String, String> given) {
    SearchSettings settings = new SearchSettings(given);
    engine = new SearchEngine(settings);
    actions = new BulkActions(settings);
    ownership = new Ownership(consumers.apply(context));
    indexes = new Indexes(engine, clockMs);
    isIndexExclusive = settings.isIndexExclusive();
    isReadable = settings.isReadable();
    PluginMetrics metrics = context.pluginMetrics();
    metrics.addMetric(
        metrics.metricName(
            IGNORED_TOMBSTONES,
            "The number of tombstones that were ignored.",
            new LinkedHashMap<>()),
        (Gauge<Long>) (_, _) -> ignoredTombstones.get());
  }

  @Override
  public void open(Collection<TopicPartition> partitions) {
    requireNonNull(ownership).open(partitions);
  }

  @Override
  public void close(Collection<TopicPartition> partitions) {
    requireNonNull(ownership).close(partitions);
  }

  @Override
  public void put(Collection<SinkRecord> records) {
    List<Rejection> rejections = new ArrayList<>();
    try {
      write(records, rejections);
    } catch (RetriableException failure) {
      pauseMs = BACKOFF.nextMs(pauseMs);
      context.timeout(pauseMs);
      throw failure;
    }
    pauseMs = 0;
    ignoredTombstones.addAndGet(
        records.stream().filter(requireNonNull(actions)::isIgnored).count());
    // Errors are reported last, so that a retried batch does not create its dead letters twice.
    for (Rejection rejection : rejections) {
      ErrantRecordReporter reporter = context.errantRecordReporter();
      if (reporter == null) {
        throw rejection.reason;
      }
      reporter.report(rejection.record, rejection.reason);
    }
  }

  private void write(Collection<SinkRecord> records, List<Rejection> rejections) {
    List<Write> pending = new ArrayList<>();
    for (SinkRecord record : records) {
      try {
        BulkAction action = requireNonNull(actions).of(record).orElse(null);
        if (action == null) {
          continue;
        }
        requireNonNull(indexes)
            .prepare(
                action.document().index(),
                isIndexExclusive && record.key() != null ? record.originalTopic() : null,
                isReadable && record.value() instanceof Struct row ? row.schema() : null);
        String source = Objects.toString(action.source(), "");
        if (UnavailableValues.occurIn(source)) {
          // The stored document must reflect all earlier records before it is read.
          send(pending, rejections);
          pending.clear();
          action =
              action.withSource(
                  UnavailableValues.restore(
                      source, requireNonNull(engine).source(action.document())));
        }
        pending.add(new Write(record, action));
      } catch (DataException invalid) {
        rejections.add(new Rejection(record, invalid));
      }
    }
    send(pending, rejections);
  }

  private void send(List<Write> writes, List<Rejection> rejections) {
    List<Write> rest = sendOnce(writes, rejections);
    for (int round = 1; !rest.isEmpty(); round++) {
      if (round == CONFLICT_ROUNDS_MAX) {
        BulkAction.Document document = rest.getFirst().action.document();
        throw new RetriableException(
            "another writer keeps changing document '%s' of index %s; the write is retried"
                .formatted(document.id(), document.index()));
      }
      requireNonNull(ownership).confirm(rest.stream().map(Write::partition).collect(toSet()));
      rest = sendOnce(rest, rejections);
    }
  }

  /** Returns the last write of each document that is still in conflict, with the next version. */
  private List<Write> sendOnce(List<Write> writes, List<Rejection> rejections) {
    List<Outcome> outcomes =
        requireNonNull(engine).bulk(writes.stream().map(Write::action).toList());
    Map<BulkAction.Document, Write> conflicts = new LinkedHashMap<>();
    for (int i = 0; i < writes.size(); i++) {
      Write write = writes.get(i);
      BulkAction action = write.action;
      switch (outcomes.get(i)) {
        case Outcome.Applied _ -> conflicts.remove(action.document());
        case Outcome.Conflict(long version) ->
            conflicts.put(
                action.document(), new Write(write.record, action.withVersion(version + 1)));
        case Outcome.Rejected(String reason) ->
            rejections.add(new Rejection(write.record, new DataException(reason)));
      }
    }
    return List.copyOf(conflicts.values());
  }

  @Override
  public void stop() {
    if (engine != null) {
      engine.close();
    }
  }

  @Override
  public String version() {
    return SearchSinkConnector.VERSION;
  }
}
