package io.milena.connect.copy.source;

import io.milena.connect.copy.RowText;
import io.milena.connect.copy.TopicScan;
import io.milena.connect.copy.WorkerRuntime;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.storage.Converter;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes tombstones for the rows of tables that have not been written since a given point. */
final class Sweep implements Step {

  private static final Logger LOG = LoggerFactory.getLogger(Sweep.class);
  private static final int RECORDS_PER_STEP = 4_096;

  private final TableTopics topics;
  private final Set<String> tables;
  private final Map<TopicPartition, Long> since;
  private final Runnable onKeylessRow;
  private final TopicScan scan;
  private final Converter keyReader;
  private final RowText text = new RowText();
  private final StaleKeys keys = new StaleKeys();
  private boolean isScanned;
  private long deleted;

  /**
   * @param tables each as SCHEMA.TABLE; empty for all captured tables
   * @param since the offsets from which records are current
   * @param onKeylessRow is called for each row of the tables that has no key, and therefore stays
   */
  Sweep(
      WorkerRuntime worker,
      Map<String, String> settings,
      TableTopics topics,
      Set<String> tables,
      Map<TopicPartition, Long> since,
      Runnable onKeylessRow) {
    this.onKeylessRow = onKeylessRow;
    this.topics = topics;
    this.tables = tables;
    this.since = since;
    Set<String> withOldRows =
        since.keySet().stream()
            .filter(partition -> since.getOrDefault(partition, 0L) > 0)
            .map(TopicPartition::topic)
            .collect(Collectors.toSet());
    Map<TopicPartition, Long> ends = worker.ends(settings, withOldRows::contains);
    keyReader = worker.reader(settings, true);
    scan = new TopicScan(worker.consumer(settings, Map.of()));
    scan.extendTo(ends);
  }

  @Override
  public @Nullable List<SourceRecord> next() {
    if (!isScanned) {
      ConsumerRecords<byte[], byte[]> records = scan.next();
      isScanned = records == null;
      if (records != null) {
        records.forEach(this::add);
      }
      return List.of();
    }
    List<StaleKeys.Key> stale = keys.next(RECORDS_PER_STEP);
    if (stale == null) {
      if (deleted > 0) {
        LOG.info(
            "Wrote {} tombstones for rows that are no longer in {}",
            deleted,
            tables.isEmpty() ? "the captured tables" : String.join(", ", tables));
      }
      return null;
    }
    deleted += stale.size();
    return stale.stream()
        .map(key ->
            Verbatim.tombstone(
                key.topic(), key.partition(), Base64.getDecoder().decode(key.bytes())))
        .toList();
  }

  private void add(ConsumerRecord<byte[], byte[]> record) {

    String table = topics.tableOf(record);
    boolean isStale =
        table != null
            && (tables.isEmpty() || tables.contains(table))
            && record.offset()
                < since.getOrDefault(new TopicPartition(record.topic(), record.partition()), 0L);
    if (record.key() == null) {
      if (isStale) {
        onKeylessRow.run();
      }
      return;
    }
    keys.add(
        new StaleKeys.Key(
            record.topic(), record.partition(), Base64.getEncoder().encodeToString(record.key())),
        text.key(keyReader, record),
        record.value() == null
            ? StaleKeys.State.DELETED
            : isStale ? StaleKeys.State.STALE : StaleKeys.State.CURRENT);
  }

  @Override
  public void close() {
    keys.close();
    scan.close();
    Utils.closeQuietly(keyReader, "a converter");
  }
}
