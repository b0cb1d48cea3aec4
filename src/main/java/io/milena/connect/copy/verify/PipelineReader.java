package io.milena.connect.copy.verify;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.connect.copy.TopicScan;
import io.milena.connect.copy.WorkerRuntime;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.runtime.ConnectorConfig;
import org.apache.kafka.connect.runtime.TransformationStage;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.storage.Converter;
import org.apache.kafka.connect.util.ConnectorTaskId;
import org.jspecify.annotations.Nullable;

/** Reads a pipeline's topics, and applies its transforms, beside its tasks. */
final class PipelineReader implements AutoCloseable {

  private final Converter keys;
  private final Converter values;
  private final List<TransformationStage<SinkRecord>> transforms;
  private final TopicScan scan;
  private final OpenTransactions transactions;

  PipelineReader(WorkerRuntime worker, Map<String, String> settings) {
    transforms =
        new ConnectorConfig(worker.herder().plugins(), settings)
            .transformationStages(
                worker.herder().plugins(),
                new ConnectorTaskId("verify-" + UUID.randomUUID(), 0),
                worker.herder().connectMetrics());
    keys = worker.reader(settings, true);
    values = worker.reader(settings, false);
    scan = new TopicScan(worker.consumer(settings, Map.of()));
    transactions = new OpenTransactions(worker.admin(settings));
  }

  /** Lets a comparison fail at an abandoned transaction before it has read any table. */
  void awaitTransactions(Map<TopicPartition, Long> ends) throws InterruptedException {
    transactions.await(ends);
  }

  /** Passes on the records that earlier calls have not, at least up to the given offsets. */
  void readTo(Map<TopicPartition, Long> ends, Consumer<ConsumerRecord<byte[], byte[]>> action)
      throws InterruptedException {
    transactions.await(ends);
    scan.extendTo(ends);
    for (var records = scan.next(); records != null; records = scan.next()) {
      records.forEach(action);
    }
  }

  /** Returns whether a record is at or after the offset of its partition. */
  static boolean isFrom(Map<TopicPartition, Long> offsets, ConsumerRecord<?, ?> record) {
    return record.offset()
        >= offsets.getOrDefault(new TopicPartition(record.topic(), record.partition()), 0L);
  }

  /**
   * Decodes a record.
   *
   * @throws DataException if its format is unknown
   */
  SinkRecord decoded(ConsumerRecord<byte[], byte[]> bytes) {
    SchemaAndValue key = keys.toConnectData(bytes.topic(), bytes.headers(), bytes.key());
    SchemaAndValue value = values.toConnectData(bytes.topic(), bytes.headers(), bytes.value());
    SinkRecord record =
        new SinkRecord(
            bytes.topic(),
            bytes.partition(),
            key.schema(),
            key.value(),
            value.schema(),
            value.value(),
            bytes.offset(),
            bytes.timestamp() < 0 ? null : bytes.timestamp(),
            bytes.timestampType());
    for (Header header : bytes.headers()) {
      record
          .headers()
          .addString(
              header.key(), header.value() == null ? null : new String(header.value(), UTF_8));
    }
    return record;
  }

  /** Applies the transforms to a record of a source or a sink. Returns null if one drops it. */
  @SuppressWarnings("unchecked") // Transforms accept both kinds of records.
  <R extends ConnectRecord<R>> @Nullable R transformed(R original) {
    R record = original;
    for (TransformationStage<?> transform : transforms) {
      record = record == null ? null : ((TransformationStage<R>) transform).apply(record);
    }
    return record;
  }

  @Override
  public void close() {
    transforms.forEach(TransformationStage::close);
    List.of(keys, values).forEach(converter -> Utils.closeQuietly(converter, "a converter"));
    transactions.close();
    scan.close();
  }
}
