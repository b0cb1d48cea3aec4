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
import java.io.Serializable;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.apache.flink.table.data.RowData;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/** Turns the rows of a persistent query into records. A row that cannot be one is a dead letter. */
final class RecordEncoder implements Serializable {

  private static final long serialVersionUID = 1;

  private final String jobId;
  private final Definition definition;

  private final ChangeTime changeTime;
  private final Rows rows;
  private transient @Nullable JobContext job;
  private transient @Nullable RowCodec codec;
  private transient @Nullable TopicLimits limits;

  RecordEncoder(String jobId, Definition definition, FlinkValues flink, ChangeTime changeTime) {

    this.changeTime = changeTime;
    this.jobId = jobId;
    this.definition = definition;
    this.rows = Rows.of(flink, definition.writtenColumns());
  }

  void open() {
    job = JobContext.of(jobId);
    codec = job.codec(definition);
    // A rejected schema must fail the query. Later, it would make every row a dead letter.
    codec.registerSchemas();
  }

  /**
   * Returns the record of a row, or null if it has none.
   *
   * @param cause the timestamp of the source's record that has caused the row
   */
  @Nullable ProducerRecord<byte[], byte[]> encode(RowData row, @Nullable Long cause) {
    if (requireNonNull(job).isReplaying()) {
      return null;
    }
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

  /** Returns the tombstone that removes the previous values of a row, unless its key is invalid. */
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
}
