package io.milena.sql.http;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.milena.common.Durations;
import io.milena.http.port.HttpServices;
import io.milena.metadata.image.TopicImage;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.Utils;

/**
 * Tracks the persistent queries of all SQL services. It reads their IDs from each service's topic,
 * so it also knows the queries whose server is stopped, and gets their health from the connected
 * servers. This class is thread-safe.
 */
public final class QueryMonitor {
  private static final Duration INTERVAL = Duration.ofSeconds(5);
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(45);
  private static final Duration REFRESH_WAIT = Duration.ofSeconds(3);
  private static final int SERVICES_MAX = 32;
  private static final int QUERIES_MAX = 10_000;
  static final String QUERY_KEY = "query/";
  private static final JsonMapper JSON =
      JsonMapper.builder().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES).build();

  /** The IDs of the queries that a topic stores before an offset. */
  private record Stored(Uuid topicId, long next, Set<String> ids) {}

  private final HttpServices http;
  private final SqlRelayApi relay;
  private final Map<String, Stored> stored = new ConcurrentHashMap<>();
  private final Map<String, ServiceHealth> services = new ConcurrentSkipListMap<>();
  private CompletableFuture<?> pending = CompletableFuture.completedFuture(null);

  /** Creates a monitor that refreshes itself until the node stops. */
  public QueryMonitor(HttpServices http, SqlRelayApi relay) {
    this.http = http;
    this.relay = relay;
    refreshRegularly();
  }

  private void refreshRegularly() {
    var _ = refresh();
    http.apis().after(INTERVAL, this::refreshRegularly);
  }

  /** Returns the latest state of each service. */
  public List<ServiceHealth> services() {
    return List.copyOf(services.values());
  }

  /**
   * Starts a refresh unless one is in progress. The result completes within a few seconds, and
   * never fails.
   */
  public synchronized CompletableFuture<?> refresh() {
    if (pending.isDone()) {
      String prefix = SqlRelayApi.topic("");
      Map<String, TopicImage> topics = new TreeMap<>();
      http.node().metadata().image().topicsByName().values().stream()
          .filter(topic -> topic.name().startsWith(prefix))
          .limit(SERVICES_MAX)
          .forEach(topic -> topics.put(topic.name().substring(prefix.length()), topic));
      stored.keySet().retainAll(topics.keySet());
      services.keySet().retainAll(topics.keySet());
      pending =
          CompletableFuture.allOf(
              topics.entrySet().stream()
                  .map(each -> refresh(each.getKey(), each.getValue()))
                  .toArray(CompletableFuture<?>[]::new));
    }
    return http.apis()
        .clock()
        .completeOnTimeout(
            pending.thenApply(_ -> true), false, Durations.ofMillis(REFRESH_WAIT.toMillis()));
  }

  private CompletableFuture<?> refresh(String service, TopicImage topic) {
    Stored known = stored.get(service);
    List<ConnectedServer> servers =
        relay.servers().stream()
            .filter(server -> server.registration().service().equals(service))
            .toList();
    return CompletableFuture.completedFuture(
            known != null && known.topicId().equals(topic.id())
                ? known
                : new Stored(topic.id(), 0, Set.of()))
        .thenCompose(from -> read(topic, from))
        .thenCompose(current -> {
          stored.put(service, current);
          return reports(servers)
              .thenAccept(reports ->
                  services.put(
                      service, ServiceHealth.of(service, servers.size(), current.ids(), reports)));
        })
        // A partition that cannot be read has its own finding.
        .exceptionally(_ -> null);
  }

  private CompletionStage<Stored> read(TopicImage topic, Stored from) {
    return http.records()
        .tails()
        .read(http.apis(), topic, 0, from.next(), QueryMonitor::change)
        .thenCompose(tail -> {
          if (tail.next() <= from.next()) {
            return CompletableFuture.completedFuture(from);
          }
          Set<String> ids = new HashSet<>(from.ids());
          for (Map.Entry<String, Boolean> change : tail.found()) {
            if (!change.getValue()) {
              ids.remove(change.getKey());
            } else if (ids.size() < QUERIES_MAX) {
              ids.add(change.getKey());
            }
          }
          return read(topic, new Stored(from.topicId(), tail.next(), ids));
        });
  }

  /** Returns the ID of the query that a record concerns, and whether the query exists. */
  private static Optional<Map.Entry<String, Boolean>> change(Record record) {
    return Optional.ofNullable(record.key())
        .map(Utils::utf8)
        .filter(key -> key.startsWith(QUERY_KEY))
        .map(key -> Map.entry(key.substring(QUERY_KEY.length()), record.hasValue()));
  }

  private CompletableFuture<List<QueryHealth>> reports(List<ConnectedServer> servers) {
    CompletableFuture<Stream<QueryHealth>> all = CompletableFuture.completedFuture(Stream.empty());
    for (ConnectedServer server : servers) {
      all = all.thenCombine(report(server), Stream::concat);
    }
    return all.thenApply(Stream::toList);
  }

  /** A server that does not respond reports no query, so its queries count as stopped. */
  private CompletableFuture<Stream<QueryHealth>> report(ConnectedServer server) {
    RelayedCall call =
        server.submit(
            new RelayMessage.Request(
                UUID.randomUUID(),
                server.principal(),
                true,
                QueryHealth.RESOURCE,
                "",
                new byte[0]));
    // The queries of a server fit in one chunk.
    return http.apis()
        .clock()
        .orTimeout(call.next(), Durations.ofMillis(RESPONSE_TIMEOUT.toMillis()))
        .handle((chunk, _) -> {
          call.abort(new CancellationException());
          try {
            return chunk == null
                ? Stream.empty()
                : Stream.of(JSON.readValue(chunk.data(), QueryHealth[].class));
          } catch (IOException _) {
            return Stream.empty();
          }
        });
  }
}
