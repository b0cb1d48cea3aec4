package io.milena.sql.flink;

import io.milena.schema.payload.InvalidPayloadException;
import io.milena.sql.bridge.ComputedRow;
import io.milena.sql.format.Defect;
import io.milena.sql.format.OutgrownKeyException;
import io.milena.sql.format.RowCodec;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.plan.DirectQuery;
import io.milena.sql.plan.Scan;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.CancellationException;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link DirectQuery} of a stream. It puts the same rows into {@link JobContext#results} as
 * a job would, but needs neither the time to plan and start one, nor a running Flink.
 */
public final class StreamScan implements AutoCloseable {
  private final JobContext context;
  private final DirectQuery query;
  private final Offsets offsets;
  private final Scan scan;
  private final Rows inputs;
  private final Rows outputs;
  private final List<Throwable> errors = new ArrayList<>();
  private long remaining;
  private @Nullable KafkaConsumer<byte[], byte[]> consumer;

  /** Creates a scan from the beginning of a topic to its {@link Offsets#ends}. */
  public StreamScan(JobContext context, DirectQuery query, Offsets offsets) {
    this.context = context;
    this.query = query;
    this.offsets = offsets;
    this.scan = context.translation().scans().getFirst();
    this.inputs = Rows.of(context.flink(), scan.definition().scannedColumns());
    this.outputs = Rows.of(context.flink(), context.translation().output().columns());
    this.remaining =
        Objects.requireNonNullElse(context.translation().output().limit(), Long.MAX_VALUE);
  }

  /** Returns the context, which must be registered while the scan runs. */
  public JobContext context() {
    return context;
  }

  /**
   * Reads until the end or the query's limit.
   *
   * @throws RuntimeException if the query fails, or if the thread is interrupted
   */
  public void run() {
    Properties settings = context.cluster().consumerProperties(context.name());
    settings.put(ConsumerConfig.INTERCEPTOR_CLASSES_CONFIG, Progress.Interceptor.class.getName());
    settings.put(Progress.Interceptor.JOB, context.id());
    settings.put(Progress.Interceptor.SCAN, scan.name());
    RowCodec codec = context.codec(scan.definition());
    consumer =
        new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    try {
      consumer.assign(offsets.ends().keySet());
      Cluster.readUntil(consumer, offsets.ends(), record -> process(record, codec));
      context.progress().requireNoLoss();
    } catch (CancellationException _) {
      // The query has reached its limit.
    }
  }

  /** Closes the consumer, which logs errors if the thread is interrupted meanwhile. */
  @Override
  public void close() {
    if (consumer != null) {
      Cluster.close(consumer);
    }
  }

  private void process(ConsumerRecord<byte[], byte[]> record, RowCodec codec) {
    context.progress().requireNoLoss();
    long end =
        offsets.ends().getOrDefault(new TopicPartition(record.topic(), record.partition()), 0L);
    List<?> row = remaining > 0 && record.offset() < end ? decode(record, codec) : null;
    if (row != null) {
      evaluate(row);
    }
    if (remaining == 0) {
      throw new CancellationException();
    }
  }

  private @Nullable List<?> decode(ConsumerRecord<byte[], byte[]> record, RowCodec codec) {
    String reason;
    try {
      RowCodec.Decoded decoded = codec.decode(record);
      Defect defect = decoded.defect();
      reason = defect == null ? null : defect.reasonFor(scan.used());
      if (reason == null) {
        return decoded.isTombstone() ? null : decoded.row();
      }
    } catch (InvalidPayloadException | OutgrownKeyException invalid) {
      reason = String.valueOf(invalid.getMessage());
    }
    context.skipped().add(record, reason);
    return null;
  }

  private void evaluate(List<?> row) {
    List<?> result = query.apply(inputs.normalized(row), errors::add);
    if (!errors.isEmpty()) {
      Throwable first = errors.getFirst();
      errors.clear();
      context.onError(first, "an expression", ComputedRow.of(inputs.types(), row));
    }
    if (result != null) {
      remaining--;
      try {
        context.results().put(new ResultBuffer.Change(outputs.normalized(result), false));
      } catch (InterruptedException canceled) {
        throw new InterruptException(canceled);
      }
    }
  }
}
