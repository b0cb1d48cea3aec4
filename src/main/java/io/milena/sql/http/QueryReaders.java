package io.milena.sql.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.milena.broker.monitor.Reader;
import io.milena.broker.retention.ReaderSource;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaDirectory;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.storage.batch.BatchReader;
import io.milena.storage.batch.OversizedRecordException;
import io.milena.storage.segment.CheckBudget;
import io.milena.storage.segment.FileRegion;
import io.milena.storage.segment.RegionReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Utils;

/**
 * Keeps the built-in retention from deleting the dead letters of SQL, and the records that a
 * persistent query has yet to read. A query counts until it is terminated, also while it is paused
 * or its server is stopped. The leader of a service's topic reads the queries from its log.
 */
public record QueryReaders(ReplicaDirectory replicas, Map<String, String> staticConfig)
    implements ReaderSource {

  /** The end of the name of a dead-letter topic. */
  public static final String DEAD_LETTERS_SUFFIX = "-sql-dead-letters";

  private static final int READ_BYTES = 256 * 1024;

  /** No server writes more entries. */
  private static final int ENTRIES_MAX = 10_000;

  private static final JsonMapper JSON = new JsonMapper();

  /**
   * The facts of an entry about the wanted topics.
   *
   * @param uuid the UUID of a query, or empty for its positions
   * @param offsets the offsets of the partitions by topic, which are 0 beyond the end of an array
   */
  private record Entry(String uuid, Map<String, JsonNode> offsets) {}

  @Override
  public boolean storesReadersIn(String topic) {
    return topic.startsWith(SqlRelayApi.topic(""));
  }

  @Override
  public List<Reader> readers(Query query) throws IOException {
    List<Reader> readers = new ArrayList<>();
    query.partitions().stream()
        .filter(partition -> holdsOnlyCopies(partition.topic(), query.image()))
        .forEach(partition -> readers.add(Reader.ofDeadLetters(partition)));
    Map<String, List<TopicPartition>> byTopic =
        query.partitions().stream().collect(Collectors.groupingBy(TopicPartition::topic));
    for (Replica replica : replicas.all()) {
      ReplicaView view = replica.view();
      if (view.role() != ReplicaRole.LEADER || !storesReadersIn(replica.partition().topic())) {
        continue;
      }
      Map<String, Entry> entries = read(view, query, byTopic.keySet());
      entries.forEach((key, entry) -> {
        if (key.startsWith(QueryMonitor.QUERY_KEY)) {
          String id = key.substring(QueryMonitor.QUERY_KEY.length());
          Entry stored = entries.getOrDefault(QueryPositions.KEY + entry.uuid(), entry);
          for (String topic : entry.offsets().keySet()) {
            JsonNode offsets = stored.offsets().get(topic);
            for (TopicPartition each : byTopic.getOrDefault(topic, List.of())) {
              if (offsets != null) {
                long offset = Math.max(0, offsets.path(each.partition()).asLong());
                readers.add(new Reader(Reader.Kind.QUERY, id, each, offset));
              }
            }
          }
        }
      });
    }
    return readers;
  }

  /**
   * Returns whether a topic has dead letters that may be the only copies of their records. A
   * compacted topic keeps a record until its key is updated or deleted, and a copy that never
   * expired would outlast that deletion.
   */
  private boolean holdsOnlyCopies(String topic, MetadataImage image) {
    if (!topic.endsWith(DEAD_LETTERS_SUFFIX)) {
      return false;
    }
    String source = topic.substring(0, topic.length() - DEAD_LETTERS_SUFFIX.length());
    String policy =
        EffectiveConfigs.effectiveTopicValue(
            image, staticConfig, source, TopicConfig.CLEANUP_POLICY_CONFIG);
    return image.topic(source) == null
        || policy == null
        || !policy.contains(TopicConfig.CLEANUP_POLICY_COMPACT);
  }

  private static Map<String, Entry> read(ReplicaView view, Query query, Set<String> topics)
      throws IOException {
    Map<String, Entry> entries = new HashMap<>();
    long end = view.highWatermark();
    for (long offset = view.log().logStartOffset(); offset < end; ) {
      FileRegion region = view.log().readVerified(offset, READ_BYTES, end, true, new CheckBudget());
      long from = offset;
      for (RecordBatch batch : RegionReader.read(region).batches()) {
        offset = batch.nextOffset();
        try (BatchReader records = BatchReader.open(batch)) {
          while (!batch.isControlBatch() && records.advance()) {
            apply(records.read(), entries, query, topics);
          }
        } catch (OversizedRecordException _) {
          // No server has written this batch.
        }
      }
      offset = offset > from ? offset : end; // Compaction has removed the rest.
    }
    return entries;
  }

  private static void apply(
      Record record, Map<String, Entry> entries, Query query, Set<String> topics) {
    String key = record.hasKey() ? Utils.utf8(record.key()) : "";
    boolean isQuery = key.startsWith(QueryMonitor.QUERY_KEY);
    entries.remove(key);
    if (!record.hasValue()
        || !(isQuery || key.startsWith(QueryPositions.KEY))
        || entries.size() == ENTRIES_MAX) {
      return;
    }
    JsonNode value = parse(record);
    Map<String, JsonNode> offsets = new HashMap<>();
    for (var each : value.path(isQuery ? "topicIds" : "offsets").properties()) {
      TopicImage topic = topics.contains(each.getKey()) ? query.image().topic(each.getKey()) : null;
      if (topic != null && !isQuery) {
        offsets.put(topic.name(), each.getValue());
      } else if (topic != null && topic.id().toString().equals(each.getValue().asText())) {
        offsets.put(topic.name(), value.path("startOffsets").path(topic.name()));
      }
    }
    entries.put(key, new Entry(value.path("uuid").asText(), offsets));
  }

  private static JsonNode parse(Record record) {
    try {
      return JSON.readTree(Utils.utf8(record.value()));
    } catch (IOException _) {
      return MissingNode.getInstance(); // The servers ignore such an entry too.
    }
  }
}
