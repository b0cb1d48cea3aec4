package io.milena.http.records;

import akka.http.javadsl.model.ContentTypes;
import akka.http.javadsl.model.HttpResponse;
import akka.http.javadsl.model.headers.RawHeader;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.common.Clock;
import io.milena.common.notation.FieldCondition;
import io.milena.common.notation.StartOffset;
import io.milena.http.Bodies;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.HttpNode;
import io.milena.http.PartitionOffsets;
import io.milena.http.Responses;
import io.milena.http.schema.RecordDecoder;
import io.milena.http.stream.Feeds;
import io.milena.http.stream.Positions;
import io.milena.http.stream.ReadQuery;
import io.milena.http.stream.TimeRange;
import io.milena.http.view.Columns;
import io.milena.http.view.DecodedRecord;
import io.milena.http.view.Decoding;
import io.milena.http.view.RecordFilter;
import io.milena.http.view.RecordJson;
import io.milena.http.view.RecordsBody;
import io.milena.http.view.Rendering;
import io.milena.metadata.image.TopicImage;
import io.milena.storage.batch.OversizedRecordException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/** Serves {@code /records}, which pages through a topic. */
public final class RecordEndpoints {

  private static final int LIMIT = 50;

  /** The maximum number of records in a page or a resend request. */
  public static final int RECORDS_MAX = 1_000;

  private final HttpNode node;
  private final Feeds feeds;
  private final Bodies bodies;

  private final RecordDecoder decoder;
  private final SearchExecutor searchers;

  public RecordEndpoints(HttpNode node, Feeds feeds, Bodies bodies, RecordDecoder decoder) {
    this.node = node;
    this.searchers = new SearchExecutor(node.clock());
    this.feeds = feeds;
    this.bodies = bodies;

    this.decoder = decoder;
  }

  /** Returns the endpoints. */
  public List<Endpoint> endpoints() {
    return List.of(
        new Endpoint("GET", "/records", exchange -> page(exchange, ReadQuery.of(exchange)))
            .consuming(),
        new Endpoint("POST", "/records:search", this::search).consuming());
  }

  /** Returns a reader for other endpoints that read records. */
  public Tails tails() {
    return new Tails(feeds, searchers);
  }

  /**
   * Runs a reader of some partitions of a topic on a thread that may block, within the budget of
   * searches. The logs include aborted records.
   */
  public <T> CompletionStage<T> read(
      Exchange exchange,
      TopicImage topic,
      IntPredicate partitions,
      Function<List<FeedLog>, T> reader) {
    return FeedLog.of(exchange.apis(), feeds, topic, partitions(topic, partitions), false)
        .thenCompose(logs -> searchers.run(exchange.client().tenant(), () -> reader.apply(logs)));
  }

  /**
   * Returns a topic that the client may read.
   *
   * @throws HttpFailure if the topic does not exist, or the client lacks the permission
   */
  public TopicImage toRead(Exchange exchange, String name) {
    if (name.isEmpty()) {
      throw HttpFailure.badRequest("topic is missing: specify the topic to read");
    }
    exchange.client().require(AclOperation.READ, ResourceType.TOPIC, name);
    TopicImage topic = node.metadata().image().topic(name);
    if (topic == null) {
      throw HttpFailure.of(Errors.UNKNOWN_TOPIC_OR_PARTITION, "there is no topic " + name);
    }
    return topic;
  }

  /**
   * Returns a page for a position in the body, since many partitions exceed the header size limit.
   */
  private CompletionStage<HttpResponse> search(Exchange exchange) {
    return bodies
        .json(exchange)
        .thenCompose(body -> {
          if (body.size() != 1 || !body.path("position").isTextual()) {
            throw HttpFailure.badRequest(
                "the body must contain only {\"position\": \"...\"}: pass all other parameters in"
                    + " the query, as for GET /records");
          }
          return page(exchange, ReadQuery.of(exchange).at(body.path("position").asText()));
        });
  }

  private CompletionStage<HttpResponse> page(Exchange exchange, ReadQuery query) {
    TopicImage topic = toRead(exchange, exchange.query("topic").orElse(""));
    query.requirePartitionsIn(List.of(topic));
    boolean isBackward =
        switch (exchange.query("direction").orElse("backward")) {
          case "backward" -> true;
          case "forward" -> false;
          default -> throw HttpFailure.badRequest("direction must be backward or forward");
        };
    List<TopicPartition> requested = partitions(topic, query::reads);
    StartOffset start =
        StartOffset.parse(
            exchange.query("from").orElse(isBackward ? "latest" : "earliest"),
            node.clock().wallClockMs());
    Page page =
        new Page(
            topic,
            requested,
            isBackward,
            (int) exchange.queryLong("limit", LIMIT, 1, RECORDS_MAX),
            query.filter(),
            !isBackward && start instanceof StartOffset.AtTime(long timestampMs)
                ? query.times().from(timestampMs)
                : query.times(),
            Columns.parse(exchange.query("columns").orElse("")),
            RecordJson.of(exchange, false).truncatingOversized(),
            new RecordsBody(exchange, node.memory()),
            bytes -> node.countRead(exchange.client(), topic.name(), bytes),
            node.clock());
    List<TopicPartition> partitions =
        requested.stream().filter(each -> exchange.apis().leader(each).isPresent()).toList();
    return startPositions(exchange, query, start, partitions, isBackward)
        .thenCompose(from ->
            FeedLog.of(exchange.apis(), feeds, topic, partitions, query.committedOnly())
                .thenCompose(logs ->
                    Decoding.of(exchange, decoder)
                        .thenCompose(decoding ->
                            searchers.run(
                                exchange.client().tenant(),
                                () -> page.read(logs, from, decoding)))));
  }

  private static List<TopicPartition> partitions(TopicImage topic, IntPredicate wanted) {
    return IntStream.range(0, topic.partitions().size())
        .filter(wanted)
        .mapToObj(number -> new TopicPartition(topic.name(), number))
        .toList();
  }

  /** Returns the unclamped start positions. A partition without one begins at its log start. */
  private CompletionStage<Map<TopicPartition, Long>> startPositions(
      Exchange exchange,
      ReadQuery query,
      StartOffset from,
      List<TopicPartition> partitions,
      boolean isBackward) {
    if (!query.position().isEmpty()) {
      return CompletableFuture.completedFuture(
          Positions.parse(query.position(), node.metadata().image()::topic));
    }
    if (from instanceof StartOffset.Latest) {
      // Do not query the end offsets twice: a record appended in between would be neither on a page
      // nor after "end".
      return CompletableFuture.completedFuture(
          partitions.stream().collect(Collectors.toMap(each -> each, _ -> Long.MAX_VALUE)));
    }
    return new PartitionOffsets(exchange.apis())
        .at(partitions, isBackward ? after(from) : from, query.committedOnly())
        .thenApply(positions -> {
          from.rejectBeyondEnd(positions.values(), StartOffset.TIMESTAMP_MIN_MS);
          return positions;
        });
  }

  /** Moves a position forward by one, so that a backward search includes the record at it. */
  private static StartOffset after(StartOffset position) {
    return switch (position) {
      case StartOffset.At(long offset) when offset < Long.MAX_VALUE ->
          new StartOffset.At(offset + 1);
      case StartOffset.AtTime(long ms) when ms < Long.MAX_VALUE -> new StartOffset.AtTime(ms + 1);
      default -> position;
    };
  }

  /** A requested page. */
  private record Page(
      TopicImage topic,
      List<TopicPartition> requested,
      boolean isBackward,
      int limit,
      RecordFilter filter,
      TimeRange times,
      Columns columns,
      RecordJson json,
      RecordsBody body,
      IntConsumer counter,
      Clock clock) {

    /**
     * Reads the page. Partitions without a log are skipped and keep their positions for later
     * pages.
     */
    HttpResponse read(List<FeedLog> logs, Map<TopicPartition, Long> from, Decoding decoding) {
      List<Scan> scans = new ArrayList<>();
      Map<TopicPartition, Long> ends = new HashMap<>();
      Map<TopicPartition, FeedLog> byPartition = new HashMap<>();
      for (FeedLog log : logs) {
        TopicPartition partition = log.feed().partition();
        byPartition.put(partition, log);
        long offset = Math.clamp(from.getOrDefault(partition, 0L), log.start(), log.end());
        scans.add(new Scan(partition, log, offset, isBackward ? log.start() : log.end()));
        ends.put(partition, log.end());
      }
      long all = scans.stream().mapToLong(Scan::remaining).sum();
      ObjectNode response = Responses.object();
      List<FieldCondition> absent = new ArrayList<>(filter.requiredFields());
      Set<String> incomparable = new LinkedHashSet<>();
      List<byte[]> records =
          new Search(
                  scans,
                  record -> accepts(record, decoding, absent, incomparable),
                  clock::monotonicNanos)
              .page(
                  limit,
                  (partition, record) ->
                      write(Objects.requireNonNull(byPartition.get(partition)), record, decoding));
      long remaining = scans.stream().mapToLong(Scan::remaining).sum();
      Map<TopicPartition, Long> reached =
          scans.stream().collect(Collectors.toMap(Scan::partition, Scan::position));
      Positions.Text next = new Positions.Text();
      Positions.Text end = new Positions.Text();
      for (TopicPartition each : requested) {
        long retained = from.getOrDefault(each, 0L);
        next.add(each, topic.id(), reached.getOrDefault(each, retained));
        end.add(each, topic.id(), ends.getOrDefault(each, retained));
      }
      response
          .put("next", remaining == 0 ? null : next.toString())
          .put("end", end.toString())
          .put("searched", all - remaining)
          .put("remaining", remaining);
      times.sinceMs().ifPresent(timeMs -> response.put("since_ms", timeMs));
      times.untilMs().ifPresent(timeMs -> response.put("until_ms", timeMs));
      if (!absent.isEmpty()) {
        absent.stream().map(FieldCondition::path).forEach(response.putArray("absent_fields")::add);
      }
      if (!incomparable.isEmpty()) {
        incomparable.forEach(response.putArray("incomparable")::add);
      }
      ArrayNode leftOut = response.putArray("unavailable_partitions");
      requested.stream()
          .filter(each -> !ends.containsKey(each))
          .forEach(each -> leftOut.add(each.partition()));
      String otherFields = response.toString().substring(1);
      return body.respond(
              ContentTypes.APPLICATION_JSON, "{\"records\":[", records, "]," + otherFields)
          .addHeader(RawHeader.create("Cache-Control", "no-store"));
    }

    /**
     * Tests a record, removes the fields that it has from {@code absent}, and adds the comparisons
     * that fail for it to {@code incomparable}.
     */
    private boolean accepts(
        Record record, Decoding decoding, List<FieldCondition> absent, Set<String> incomparable) {
      try (var _ = Rendering.reserve(record.sizeInBytes(), decoding.usesSchemas())) {
        DecodedRecord shown = decoding.show(record);
        try {
          absent.removeIf(shown::matches);
          filter.orderings().stream()
              .filter(shown::isIncomparable)
              .forEach(each -> incomparable.add(each.whyIncomparable()));
        } catch (OversizedRecordException _) {
          absent.clear(); // The record may have any field.
        }
        return times.contains(record.timestamp()) && filter.accepts(shown);
      }
    }

    private byte[] write(FeedLog log, Record record, Decoding decoding) {
      counter.accept(record.sizeInBytes());
      try (var _ = Rendering.reserve(record.sizeInBytes(), decoding.usesSchemas())) {
        return write(log.feed().partition(), decoding.show(record), log.transaction().get());
      }
    }

    private byte[] write(
        TopicPartition partition, DecodedRecord record, @Nullable String transaction) {
      return json.write(
          partition,
          record,
          fields -> {
            if (transaction != null) {
              fields.writeStringField("transaction", transaction);
            }
            columns.write(record, fields);
          });
    }
  }
}
