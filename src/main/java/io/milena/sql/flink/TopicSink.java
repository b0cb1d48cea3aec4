package io.milena.sql.flink;

import static java.util.Objects.requireNonNull;

import io.milena.schema.payload.InvalidPayloadException;
import io.milena.sql.bridge.ComputedRow;
import io.milena.sql.bridge.FlinkValues;
import io.milena.sql.format.RowCodec;
import io.milena.sql.kafka.TopicLimits;
import io.milena.sql.model.Definition;
import io.milena.sql.model.SqlType;
import io.milena.sql.plan.ChangeTime;
import io.milena.sql.plan.Scan;
import java.util.Arrays;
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
import org.apache.flink.table.data.RowData;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/** Creates the sink that writes the rows of a persistent query to a topic. */
final class TopicSink {

  /** The default batch size of a producer, in bytes. */
  private static final int BATCH_SIZE = 16 << 10;

  private TopicSink() {}

  static Sink<RowData> of(
      Definition definition, ChangeTime changeTime, JobContext job, RunSettings runSettings) {
    Properties producer = job.cluster().producerProperties(job.name());
    producer.put("register.producer.metrics", "false");
    int sizeMax = TopicLimits.of(job.cluster(), definition.topic()).sizeMax();
    producer.put(ProducerConfig.BATCH_SIZE_CONFIG, Integer.toString(Math.min(BATCH_SIZE, sizeMax)));
    KafkaSinkBuilder<RowData> sink =
        KafkaSink.<RowData>builder()
            .setRecordSerializer(new Encoder(job.id(), definition, job.flink(), changeTime));
    RunSettings.Transactions transactions = runSettings.transactions();
    if (transactions == null) {
      return new QuietlyClosingSink(
          sink.setKafkaProducerConfig(producer)
              .setDeliveryGuarantee(DeliveryGuarantee.AT_LEAST_ONCE)
              .build());
    }
    producer.put(
        ProducerConfig.TRANSACTION_TIMEOUT_CONFIG,
        Long.toString(transactions.timeout().toMillis()));
    return new CheckedKafkaSink(
        job.id(),
        runSettings.run().path().toAbsolutePath().toString(),
        transactions.idPrefix(),
        new QuietlyClosingSink(
            sink.setKafkaProducerConfig(producer)
                .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
                .setTransactionalIdPrefix(transactions.idPrefix())
                // The default would leave a transactional ID on the nodes for every checkpoint.
                .setTransactionNamingStrategy(TransactionNamingStrategy.POOLING)
                .build()));
  }

  private static final class Encoder
      implements KafkaRecordSerializationSchema<RowData>, KafkaDatasetFacetProvider {
    private final String jobId;
    private final Definition definition;
    private final ChangeTime changeTime;
    private final Rows rows;
    private transient @Nullable JobContext job;
    private transient @Nullable RowCodec codec;
    private transient @Nullable TopicLimits limits;

    Encoder(String jobId, Definition definition, FlinkValues flink, ChangeTime changeTime) {
      this.changeTime = changeTime;
      this.jobId = jobId;
      this.definition = definition;
      this.rows = Rows.of(flink, definition.writtenColumns());
    }

    @Override
    public void open(SerializationSchema.InitializationContext context, KafkaSinkContext sink) {
      job = JobContext.of(jobId);
      codec = job.codec(definition);
      // A rejected schema must fail the query. Later, it would make every row a dead letter.
      codec.registerSchemas();
    }

    @Override
    public @Nullable ProducerRecord<byte[], byte[]> serialize(
        RowData row, KafkaSinkContext context, @Nullable Long cause) {
      List<@Nullable Object> values = rows.fromFlink(row);
      boolean isRetraction = UpdateMerger.isRetraction(row);
      if (definition.kind() == Definition.Kind.TABLE
          && cause != null
          && values.getLast() instanceof Long rowtime) {
        values.set(values.size() - 1, changeTime.of(rowtime, cause, isRetraction));
      }
      int absent = row.getArity() > values.size() ? row.getInt(values.size()) : 0;
      boolean hasKey = (absent & Scan.NO_KEY) == 0;
      boolean isTombstone = isRetraction || (absent & Scan.NO_VALUE) != 0;
      requireNonNull(job).onWrite();
      ProducerRecord<byte[], byte[]> record;
      try {
        record = checked(requireNonNull(codec).encode(values, hasKey, isTombstone));
      } catch (InvalidPayloadException invalid) {
        if (isRetraction) {
          return null; // The row was not written either.
        }
        skip(values, String.valueOf(invalid.getMessage()));
        return definition.kind() == Definition.Kind.TABLE ? deletion(values) : null;
      }
      if (record.value() == null && !isRetraction && definition.kind() == Definition.Kind.TABLE) {
        // The tombstone is still written, because the key's previous value is no longer true.
        skip(values, "its only value is NULL, which deletes the row unless the value is wrapped");
      }
      return record;
    }

    /**
     * Returns the tombstone that removes the previous values of a row, unless its key is invalid.
     */
    private @Nullable ProducerRecord<byte[], byte[]> deletion(List<@Nullable Object> values) {
      try {
        return checked(requireNonNull(codec).encode(values, true));
      } catch (InvalidPayloadException _) {
        return null;
      }
    }

    private void skip(List<@Nullable Object> values, String reason) {
      List<SqlType.Field> fields =
          definition.writtenColumns().stream()
              .map(column -> new SqlType.Field(column.name(), column.type()))
              .toList();
      int[] key = RowCodec.identityIndexes(definition);
      ComputedRow row =
          new ComputedRow(
              new SqlType.Struct(Arrays.stream(key).mapToObj(fields::get).toList()),
              RowCodec.select(values, key),
              new SqlType.Struct(fields),
              values);
      JobContext context = requireNonNull(job);
      context.skipped().add(context.asRecord(row), reason);
    }

    private ProducerRecord<byte[], byte[]> checked(ProducerRecord<byte[], byte[]> record) {
      long nowMs = System.currentTimeMillis();
      if (limits == null || limits.violation(record, nowMs).isPresent()) {
        // A row is skipped only under the current limits, which an operator may have raised.
        limits = TopicLimits.of(JobContext.of(jobId).cluster(), definition.topic());
        Optional<String> violation = limits.violation(record, nowMs);
        if (violation.isPresent()) {
          throw new InvalidPayloadException(violation.get());
        }
      }
      return record;
    }

    /** The connector needs the topic to find the transactions that it must abort after a crash. */
    @Override
    public Optional<KafkaDatasetFacet> getKafkaDatasetFacet() {
      return Optional.of(
          new DefaultKafkaDatasetFacet(
              DefaultKafkaDatasetIdentifier.ofTopics(List.of(definition.topic()))));
    }
  }
}
