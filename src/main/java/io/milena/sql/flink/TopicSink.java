package io.milena.sql.flink;

import static java.util.Objects.requireNonNull;

import io.milena.sql.kafka.Topic;
import io.milena.sql.kafka.TopicLimits;
import io.milena.sql.model.Definition;
import io.milena.sql.plan.PlanVersion;
import io.milena.sql.plan.Translation;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import org.apache.flink.api.common.serialization.SerializationSchema;
import org.apache.flink.api.connector.sink2.Sink;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.lineage.DefaultKafkaDatasetFacet;
import org.apache.flink.connector.kafka.lineage.DefaultKafkaDatasetIdentifier;
import org.apache.flink.connector.kafka.lineage.KafkaDatasetFacet;
import org.apache.flink.connector.kafka.lineage.KafkaDatasetFacetProvider;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.sink.KafkaSinkBuilder;
import org.apache.flink.connector.kafka.sink.TransactionNamingStrategy;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.operators.AbstractStreamOperator;
import org.apache.flink.streaming.api.operators.OneInputStreamOperator;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;
import org.apache.flink.table.api.DataTypes;
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.runtime.typeutils.InternalTypeInfo;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/** Creates the sink that writes the rows of a persistent query to a topic. */
final class TopicSink {

  /** The default batch size of a producer, in bytes. */
  private static final int BATCH_SIZE = 16 << 10;

  /** No row of a transaction is visible before its checkpoint, which sends the batches at once. */
  private static final int TRANSACTION_BATCH_SIZE = 256 << 10;

  private static final Duration TRANSACTION_LINGER = Duration.ofMillis(100);

  /** The type of a row with the key, the value and the timestamp of a record. */
  private static final InternalTypeInfo<RowData> ENCODED =
      InternalTypeInfo.ofFields(
          DataTypes.BYTES().getLogicalType(),
          DataTypes.BYTES().getLogicalType(),
          DataTypes.BIGINT().getLogicalType());

  private final JobContext job;
  private final RunSettings runSettings;
  private final Definition definition;
  private final RecordEncoder encoder;

  /**
   * Another operator would change the IDs by which a checkpoint of this version knows the others.
   */
  private final boolean encodesInWriter;

  TopicSink(JobContext job, RunSettings runSettings) {
    Translation translation = job.translation();
    this.job = job;
    this.runSettings = runSettings;
    this.definition = requireNonNull(translation.sink()).definition();
    this.encoder =
        new RecordEncoder(job.id(), definition, job.flink(), translation.output().changeTime());
    this.encodesInWriter = translation.version() == PlanVersion.V2;
  }

  /** Returns the input of the sink. The tasks of the last stage encode it in parallel. */
  DataStream<RowData> encode(DataStream<RowData> rows) {
    return encodesInWriter ? rows : rows.transform("encode", ENCODED, new Encoding(encoder));
  }

  Sink<RowData> create() {
    Properties producer = job.forTasks(job.cluster().producerProperties(job.name()));
    producer.put("register.producer.metrics", "false");
    int sizeMax = TopicLimits.of(job.cluster(), definition.topic()).sizeMax();
    producer.put(ProducerConfig.BATCH_SIZE_CONFIG, Integer.toString(Math.min(BATCH_SIZE, sizeMax)));
    KafkaSinkBuilder<RowData> sink =
        KafkaSink.<RowData>builder()
            .setRecordSerializer(
                new Records(runSettings.topic(), encodesInWriter ? encoder : null));
    RunSettings.Transactions transactions = runSettings.transactions();
    if (transactions == null) {
      return new QuietlyClosingSink(
          sink.setKafkaProducerConfig(producer)
              .setDeliveryGuarantee(DeliveryGuarantee.AT_LEAST_ONCE)
              .build(),
          runSettings.run());
    }
    // The buffer must hold an open and a sent batch of each partition.
    int partitions =
        job.cluster()
            .find(definition.topic())
            .map(Topic::partitionCount)
            .orElseGet(() -> runSettings.partitions().values().stream().reduce(1, Math::max));
    int share =
        Integer.parseInt(producer.getProperty(ProducerConfig.BUFFER_MEMORY_CONFIG))
            / (2 * partitions);
    producer.put(
        ProducerConfig.BATCH_SIZE_CONFIG,
        Integer.toString(Math.min(sizeMax, Math.clamp(share, BATCH_SIZE, TRANSACTION_BATCH_SIZE))));
    producer.put(ProducerConfig.LINGER_MS_CONFIG, Long.toString(TRANSACTION_LINGER.toMillis()));
    producer.put(
        ProducerConfig.TRANSACTION_TIMEOUT_CONFIG,
        Long.toString(transactions.timeout().toMillis()));
    return new CheckedKafkaSink(
        job.id(),
        runSettings.run(),
        transactions.idPrefix(),
        new QuietlyClosingSink(
            sink.setKafkaProducerConfig(producer)
                .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
                .setTransactionalIdPrefix(transactions.idPrefix())
                // The default would leave a transactional ID on the nodes for every checkpoint.
                .setTransactionNamingStrategy(TransactionNamingStrategy.POOLING)
                .build(),
            null));
  }

  private static final class Encoding extends AbstractStreamOperator<RowData>
      implements OneInputStreamOperator<RowData, RowData> {
    private static final long serialVersionUID = 1;

    private final RecordEncoder encoder;

    Encoding(RecordEncoder encoder) {
      this.encoder = encoder;
    }

    @Override
    public void open() {
      encoder.open();
    }

    @Override
    public void processElement(StreamRecord<RowData> row) {
      ProducerRecord<byte[], byte[]> record =
          encoder.encode(row.getValue(), row.hasTimestamp() ? row.getTimestamp() : null);
      if (record != null) {
        output.collect(
            new StreamRecord<>(
                GenericRowData.of(record.key(), record.value(), record.timestamp())));
      }
    }
  }

  /**
   * Addresses the records to a topic.
   *
   * @param encoder null if the rows are {@link #ENCODED}
   */
  private record Records(String topic, @Nullable RecordEncoder encoder)
      implements KafkaRecordSerializationSchema<RowData>, KafkaDatasetFacetProvider {

    @Override
    public void open(SerializationSchema.InitializationContext context, KafkaSinkContext sink) {
      if (encoder != null) {
        encoder.open();
      }
    }

    @Override
    public @Nullable ProducerRecord<byte[], byte[]> serialize(
        RowData row, KafkaSinkContext context, @Nullable Long cause) {
      if (encoder == null) {
        return new ProducerRecord<>(
            topic,
            null,
            row.isNullAt(2) ? null : row.getLong(2),
            row.isNullAt(0) ? null : row.getBinary(0),
            row.isNullAt(1) ? null : row.getBinary(1));
      }
      ProducerRecord<byte[], byte[]> record = encoder.encode(row, cause);
      return record == null
          ? null
          : new ProducerRecord<>(topic, null, record.timestamp(), record.key(), record.value());
    }

    /** The connector needs the topic to find the transactions that it must abort after a crash. */
    @Override
    public Optional<KafkaDatasetFacet> getKafkaDatasetFacet() {
      return Optional.of(
          new DefaultKafkaDatasetFacet(DefaultKafkaDatasetIdentifier.ofTopics(List.of(topic))));
    }
  }
}
