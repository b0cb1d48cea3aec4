package io.milena.sql.flink;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.sql.bridge.ComputedRow;
import io.milena.sql.bridge.CurrentRow;
import io.milena.sql.bridge.FlinkValues;
import io.milena.sql.catalog.Cut;
import io.milena.sql.expression.Slot;
import io.milena.sql.expression.Types;
import io.milena.sql.format.Defect;
import io.milena.sql.format.JsonStyle;
import io.milena.sql.format.JsonValues;
import io.milena.sql.format.OutgrownKeyException;
import io.milena.sql.format.RowCodec;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.SqlType;
import io.milena.sql.plan.Scan;
import io.milena.sql.state.StreamTimes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.DeserializationSchema;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.api.connector.source.Source;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.connector.kafka.source.KafkaSourceBuilder;
import org.apache.flink.connector.kafka.source.enumerator.initializer.OffsetsInitializer;
import org.apache.flink.connector.kafka.source.reader.deserializer.KafkaRecordDeserializationSchema;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.table.api.DataTypes;
import org.apache.flink.table.api.Schema;
import org.apache.flink.table.connector.ChangelogMode;
import org.apache.flink.table.connector.ProviderContext;
import org.apache.flink.table.connector.source.DataStreamScanProvider;
import org.apache.flink.table.connector.source.DynamicTableSource;
import org.apache.flink.table.connector.source.ScanTableSource;
import org.apache.flink.table.connector.source.abilities.SupportsSourceWatermark;
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.data.StringData;
import org.apache.flink.table.data.TimestampData;
import org.apache.flink.table.types.DataType;
import org.apache.flink.types.RowKind;
import org.apache.flink.util.Collector;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/** Reads the records of a stream, or the upserts and deletes of a table. */
record TopicSource(Scan scan, JobContext job, Offsets offsets, boolean isBounded)
    implements ScanTableSource, SupportsSourceWatermark {

  private static final Duration PARTITION_DISCOVERY_INTERVAL = Duration.ofSeconds(30);

  /**
   * The name of a last column with the key as JSON, because Flink's primary keys cannot be NULL.
   */
  private static final String KEY_TEXT = "$key";

  private static boolean hasKeyText(Scan scan) {
    return scan.kind() == Scan.Kind.CHANGELOG && scan.definition().hasNullableKey();
  }

  static String uid(Scan scan) {
    return scan.name() + " " + scan.definition().topic();
  }

  /** Returns the schema of any kind of scan. */
  static Schema schema(Scan scan, FlinkValues flink) {
    List<Column> columns = scan.definition().scannedColumns();
    List<String> key =
        hasKeyText(scan)
            ? List.of(KEY_TEXT)
            : scan.kind() == Scan.Kind.CHANGELOG
                ? Arrays.stream(RowCodec.identityIndexes(scan.definition()))
                    .mapToObj(Scan::column)
                    .toList()
                : List.of();
    Schema.Builder schema = Schema.newBuilder();
    for (int i = 0; i < columns.size(); i++) {
      DataType type = flink.type(columns.get(i).type());
      schema.column(Scan.column(i), key.contains(Scan.column(i)) ? type.notNull() : type);
    }
    if (hasKeyText(scan)) {
      schema.column(KEY_TEXT, DataTypes.STRING().notNull());
    }
    if (!key.isEmpty()) {
      schema.primaryKeyNamed("key", key);
    }
    if (scan.watermarkDelayMs() != null) {
      schema
          .column(Scan.EVENT_TIME, DataTypes.TIMESTAMP(3))
          .watermark(Scan.EVENT_TIME, "SOURCE_WATERMARK()");
    }
    if (scan.selection() != null) {
      schema.column(Scan.STREAM_TIME, DataTypes.BIGINT()).column(Scan.ABSENT, DataTypes.INT());
    }
    if (scan.kind() == Scan.Kind.LOOKUP) {
      schema.column(Scan.AS_OF, DataTypes.BIGINT());
    }
    return schema.build();
  }

  @Override
  public ChangelogMode getChangelogMode() {
    return scan.kind() == Scan.Kind.CHANGELOG ? ChangelogMode.upsert() : ChangelogMode.insertOnly();
  }

  @Override
  public ScanRuntimeProvider getScanRuntimeProvider(ScanContext context) {
    List<Column> columns = scan.definition().scannedColumns();
    List<DataType> fields = new ArrayList<>();
    columns.forEach(column -> fields.add(job.flink().type(column.type())));
    if (scan.watermarkDelayMs() != null) {
      fields.add(DataTypes.TIMESTAMP(3));
    }
    if (scan.selection() != null) {
      fields.addAll(List.of(DataTypes.BIGINT(), DataTypes.INT()));
    }
    if (hasKeyText(scan)) {
      fields.add(DataTypes.STRING());
    }
    TypeInformation<RowData> type =
        context.createTypeInformation(DataTypes.ROW(fields.toArray(DataType[]::new)));
    int rowtime = columns.indexOf(Column.ROWTIME);
    WatermarkStrategy<RowData> timestamps =
        WatermarkStrategy.<RowData>noWatermarks()
            .withTimestampAssigner((row, _) -> row.getLong(rowtime));
    return new DataStreamScanProvider() {
      @Override
      public DataStream<RowData> produceDataStream(
          ProviderContext provider, StreamExecutionEnvironment environment) {
        // The UID lets a query that replaces this one find the offsets in its savepoint.
        return environment
            .fromSource(source(type), timestamps, scan.definition().topic())
            .uid(uid(scan));
      }

      @Override
      public boolean isBounded() {
        return isBounded;
      }
    };
  }

  private Source<RowData, ?, ?> source(TypeInformation<RowData> type) {
    KafkaSourceBuilder<RowData> source =
        KafkaSource.<RowData>builder()
            .setProperties(job.forTasks(job.cluster().consumerProperties(job.name())))
            .setProperty(
                ConsumerConfig.INTERCEPTOR_CLASSES_CONFIG, Progress.Interceptor.class.getName())
            .setProperty(Progress.Interceptor.JOB, job.id())
            .setProperty(Progress.Interceptor.SCAN, scan.name())
            .setProperty("register.consumer.metrics", "false")
            .setClientIdPrefix(Cluster.clientId(job.name() + "-" + scan.name()))
            .setTopics(scan.definition().topic())
            .setStartingOffsets(
                scan.kind() == Scan.Kind.CHANGELOG
                    ? OffsetsInitializer.earliest()
                    : offsets.start())
            .setDeserializer(
                new Decoder(
                    job.id(),
                    scan,
                    Rows.of(job.flink(), scan.definition().scannedColumns()),
                    type));
    return isBounded
        ? source.setBounded(offsets.end()).build()
        : new ObservedSource(
            job.id(),
            scan,
            watermarks(),
            source
                .setProperty(
                    "partition.discovery.interval.ms",
                    Long.toString(PARTITION_DISCOVERY_INTERVAL.toMillis()))
                .build());
  }

  private Watermarks.@Nullable Settings watermarks() {
    Long delayMs = scan.watermarkDelayMs();
    Definition definition = scan.definition();
    return delayMs == null
        ? null
        : new Watermarks.Settings(definition.topic(), definition.scannedColumns().size(), delayMs);
  }

  /** The source generates watermarks whenever its schema declares them. */
  @Override
  public void applySourceWatermark() {}

  @Override
  public DynamicTableSource copy() {
    return this;
  }

  @Override
  public String asSummaryString() {
    return "topic " + scan.definition().topic();
  }

  private static final class Decoder implements KafkaRecordDeserializationSchema<RowData> {
    private final String jobId;
    private final Scan scan;
    private final boolean isChangelog;
    private final boolean hasEventTime;
    private final Scan.@Nullable Selection selection;
    private final TypeInformation<RowData> type;
    private final Rows rows;
    private final int rowtime;
    private final int[] keyIndexes;

    /** The type of the column {@link #KEY_TEXT}'s source, or null if the scan lacks it. */
    private final SqlType.@Nullable Struct keyType;

    private transient @Nullable JobContext job;
    private transient @Nullable RowCodec codec;
    private transient @Nullable StreamTimes streamTimes;
    private transient @Nullable AtomicLong closedTime;
    private transient @Nullable CurrentRow current;
    private transient Cut.@Nullable Position limit;
    private transient @Nullable Throwable filterError;
    private transient @Nullable Object @Nullable [] frame;

    Decoder(String jobId, Scan scan, Rows rows, TypeInformation<RowData> type) {
      this.jobId = jobId;
      this.scan = scan;
      this.isChangelog = scan.kind() == Scan.Kind.CHANGELOG;
      this.hasEventTime = scan.watermarkDelayMs() != null;
      this.selection = scan.selection();
      this.type = type;
      this.rows = rows;
      this.keyIndexes = RowCodec.identityIndexes(scan.definition());
      this.keyType =
          hasKeyText(scan)
              ? Types.tuple(Arrays.stream(keyIndexes).mapToObj(rows.types()::get).toList())
              : null;
      this.rowtime = scan.definition().scannedColumns().indexOf(Column.ROWTIME);
    }

    @Override
    public void open(DeserializationSchema.InitializationContext context) {
      job = JobContext.of(jobId);
      codec = job.codec(scan.definition());
      streamTimes = job.progress().streamTimes(scan.name());
      closedTime = job.progress().closedTime(scan.name());
      current = CurrentRow.get();
      limit = job.limit(scan.name());
      frame =
          selection == null ? null : Slot.newFrame(selection.slots(), error -> filterError = error);
    }

    @Override
    public void deserialize(ConsumerRecord<byte[], byte[]> record, Collector<RowData> out) {
      JobContext context = requireNonNull(job);
      context.progress().requireNoLoss();
      requireNonNull(current).setRecord(record);
      // ObservedSource lets the next job read the records beyond the limit again.
      boolean isBeyond =
          limit != null && record.offset() >= limit.offsets().getOrDefault(record.partition(), 0L);
      RowCodec.Decoded decoded = isBeyond ? null : decode(record);
      if (decoded != null && isSelected(decoded)) {
        out.collect(toFlink(record, decoded));
      }
      requireNonNull(current).setRecord(null);
      context.progress().onProcessed();
      if (hasEventTime) {
        context.progress().onEmitted(scan.name(), record);
      }
    }

    /** An invalid update of a table deletes the row, whose old values are no longer true. */
    private RowCodec.@Nullable Decoded decode(ConsumerRecord<byte[], byte[]> record) {

      RowCodec.Decoded decoded;
      try {
        decoded = requireNonNull(codec).decode(record);
      } catch (InvalidPayloadException | OutgrownKeyException invalid) {
        if (invalid instanceof OutgrownKeyException) {
          requireNonNull(job).requireFit(record.topic(), invalid.getMessage());
        }
        skip(record, String.valueOf(invalid.getMessage()));
        return null;
      }
      Defect defect = decoded.defect();
      String reason = defect == null ? null : defect.reasonFor(scan.used());
      if (defect == null || reason == null) {
        return decoded;
      }
      requireNonNull(job).requireFit(record.topic(), defect.outgrownFor(scan.used()));
      skip(record, reason);
      return isChangelog ? new RowCodec.Decoded(decoded.row(), true, true, null) : null;
    }

    private void skip(ConsumerRecord<byte[], byte[]> record, String reason) {
      if (isChangelog) {
        requireNonNull(job).skipped().add(record, reason);
      } else {
        requireNonNull(job).skipped().addUnjoined(record, reason);
      }
    }

    private boolean isSelected(RowCodec.Decoded decoded) {
      if (decoded.isTombstone()) {
        return isChangelog || (selection != null && selection.keepsTombstones());
      }
      if (selection == null || selection.filter() == null) {
        return true;
      }
      @Nullable Object[] values = requireNonNull(frame);
      for (int i = 0; i < selection.slots().size(); i++) {
        values[selection.slots().get(i).index()] = decoded.row().get(i);
      }
      boolean isMet = Boolean.TRUE.equals(selection.filter().evaluate(values));
      Throwable error = filterError;
      if (error == null) {
        return isMet;
      }
      filterError = null;
      requireNonNull(job)
          .onError(error, "the WHERE condition", ComputedRow.of(rows.types(), decoded.row()));
      return isMet && requireNonNull(job).makesErrorsNull();
    }

    private long advanceStreamTime(ConsumerRecord<byte[], byte[]> record, long time) {
      long streamTime = requireNonNull(streamTimes).advance(record.partition(), time);
      requireNonNull(job).progress().onStreamTime(streamTime);
      long now = Math.max(streamTime, requireNonNull(closedTime).get());
      if (time < now && scan.lateness().stream().anyMatch(rule -> rule.isLate(time, now))) {
        requireNonNull(job)
            .late()
            .addUnjoined(
                record,
                "its time is %d ms before that of an earlier record, so it has missed the grace period"
                    .formatted(now - time));
      }
      return streamTime;
    }

    private RowData toFlink(ConsumerRecord<byte[], byte[]> record, RowCodec.Decoded decoded) {
      GenericRowData row =
          rows.toFlink(
              decoded.row(),
              (hasEventTime ? 1 : 0) + (selection == null ? 0 : 2) + (keyType == null ? 0 : 1));
      int next = rows.types().size();
      if (hasEventTime) {
        row.setField(next++, TimestampData.fromEpochMillis(row.getLong(rowtime)));
      }
      if (selection != null) {
        row.setField(next++, advanceStreamTime(record, row.getLong(rowtime)));
        row.setField(
            next,
            (decoded.hasKey() ? 0 : Scan.NO_KEY) + (decoded.isTombstone() ? Scan.NO_VALUE : 0));
      }
      if (keyType != null) {
        JsonNode key =
            JsonValues.toJson(
                RowCodec.select(decoded.row(), keyIndexes), keyType, JsonStyle.RESULT);
        row.setField(next, StringData.fromString(JsonValues.toText(key)));
      }
      if (isChangelog) {
        row.setRowKind(decoded.isTombstone() ? RowKind.DELETE : RowKind.UPDATE_AFTER);
      }
      return row;
    }

    @Override
    public TypeInformation<RowData> getProducedType() {
      return type;
    }
  }
}
