package io.milena.sql.engine;

import io.milena.sql.catalog.Rebuild;
import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.SourceHistory;
import io.milena.sql.kafka.Topic;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.plan.Scan;
import io.milena.sql.plan.Translation;
import io.milena.sql.translate.StreamTiming;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;

/**
 * The replacement of a stream's query by one that needs other state, before it has begun. {@link
 * StreamHandover} takes its steps.
 *
 * @param query the new query, as it would write to an empty topic
 * @param delayMs the age of the oldest record that the predecessor has not processed
 */
record StreamRebuild(
    Request request,
    StoredQuery predecessor,
    StoredQuery query,
    Translation translation,
    long delayMs,
    Position position) {

  static SqlException rejection(StoredQuery previous, String obstacle, Position position) {
    return new SqlException(
        position,
        "Query %s cannot be replaced without repeating or skipping rows of its stream, because %s."
            .formatted(previous.id(), obstacle),
        "Create the new query under another name, move the readers to it, and then TERMINATE "
            + previous.id()
            + ".");
  }

  /** Returns the scans that have offsets. Those of two queries correspond in this order. */
  static List<Scan> streams(Translation translation) {
    return translation.scans().stream().filter(scan -> scan.kind() != Scan.Kind.LOOKUP).toList();
  }

  /**
   * Returns the query that rebuilds the state. It keeps the settings of its predecessor.
   *
   * @throws SqlException if no cut divides the rows between the two queries, or if a source lacks
   *     records that the state needs
   */
  StoredQuery successor() {
    StreamTiming timing = QueryRun.timing(query);
    List<String> earlier = QueryRun.timing(predecessor).waits();
    if (!predecessor.sink().topic().equals(query.sink().topic())) {
      throw rejection(predecessor, "the new one writes another topic", position);
    } else if (!topicIds(predecessor, QueryRun.translate(predecessor))
        .equals(topicIds(query, translation))) {
      throw rejection(predecessor, "the new one does not read the same streams", position);
    } else if (!earlier.equals(timing.waits())) {
      throw rejection(
          predecessor,
          "it %s, and the new one %s".formatted(describe(earlier), describe(timing.waits())),
          position);
    } else if (!StreamTiming.outerMatching(QueryRun.select(predecessor))
        .equals(StreamTiming.outerMatching(QueryRun.select(query)))) {
      throw rejection(
          predecessor,
          "its outer join holds rows back that have no match, and the new one has another ON clause"
              + " or other inputs",
          position);
    }
    Map<String, List<Long>> starts = new TreeMap<>(predecessor.startOffsets());
    if (translation.stateful()) {
      Map<String, Topic> topics = request.cluster().find(query.topicIds().keySet());
      for (Scan scan : translation.scans()) {
        // In a dry run, an earlier statement would create a missing topic.
        Optional.ofNullable(topics.get(scan.definition().topic()))
            .ifPresent(topic -> replay(scan, topic, timing, starts));
      }
    }
    return query
        .withProperties(predecessor.properties())
        .rebuilding(
            new Rebuild(Rebuild.Phase.BUILDING, "", predecessor.uuid(), null, null), starts);
  }

  private static List<String> topicIds(StoredQuery query, Translation translation) {
    return streams(translation).stream()
        .map(scan ->
            query.topicIds().getOrDefault(scan.definition().topic(), scan.definition().topic()))
        .toList();
  }

  private static String describe(List<String> waits) {
    return waits.isEmpty()
        ? "writes its rows at once"
        : "holds rows back for " + String.join(" and ", waits);
  }

  /** Checks the history of a source, and sets the explicit offsets at which a stream begins. */
  private void replay(Scan scan, Topic topic, StreamTiming timing, Map<String, List<Long>> starts) {
    List<Long> needed = List.of();
    if (scan.kind() == Scan.Kind.RECORDS) {
      needed = predecessor.startOffsets().getOrDefault(topic.name(), List.of());
      Map<TopicPartition, Long> wanted = topic.offsets(needed);
      Map<TopicPartition, Long> firsts = new HashMap<>(wanted);
      request
          .cluster()
          .startOffsets(topic.partitions())
          .forEach((partition, start) -> firsts.merge(partition, start, Math::max));
      starts.put(topic.name(), topic.inOrder(firsts));
      if (firsts.entrySet().stream()
          .allMatch(first ->
              first.getValue().equals(wanted.get(first.getKey()))
                  || isForgotten(first.getKey(), first.getValue(), timing))) {
        needed = topic.inOrder(firsts);
      }
    }
    if (!Boolean.parseBoolean(Setting.PARTIAL_HISTORY.in(request.session().settings()))) {
      SourceHistory.loss(request.cluster(), topic, scan.kind(), needed)
          .ifPresent(loss -> {
            throw new SqlException(
                position,
                "The state of the new query must be rebuilt from its sources, but %s."
                    .formatted(loss),
                "Create the query under another name, or accept a state of the remaining records with SET '%s' = 'true'."
                    .formatted(Setting.PARTIAL_HISTORY.key()));
          });
    }
  }

  /**
   * Returns whether the records before an offset are too old to affect the rows that the new query
   * will write. Those records can be out of order, and so can future ones, hence twice the time.
   */
  private boolean isForgotten(TopicPartition partition, long first, StreamTiming timing) {
    OptionalLong firstMs =
        request.cluster().endOffsets(List.of(partition)).getOrDefault(partition, 0L) > first
            ? request.cluster().nextTimestamp(Map.of(partition, first))
            : OptionalLong.empty();
    return firstMs.isPresent() && timing.memoryMs() < (presentMs() - firstMs.getAsLong()) / 2;
  }

  /** Returns the latest timestamp in the streams, minus the time by which the predecessor lags. */
  private long presentMs() {
    Cluster cluster = request.cluster();
    List<String> names =
        streams(translation).stream().map(scan -> scan.definition().topic()).distinct().toList();
    long latestMs =
        cluster.latestTimestamp(
            cluster.find(names).values().stream()
                .flatMap(topic -> topic.partitions().stream())
                .toList());
    return latestMs - delayMs;
  }
}
