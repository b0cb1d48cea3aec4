package io.milena.connect.dryrun;

import static io.milena.connect.pipeline.Finding.Step.RECORDS;

import io.milena.connect.converters.RegistryConverter;
import io.milena.connect.copy.DetectingConverter;
import io.milena.connect.copy.WorkerRuntime;
import io.milena.connect.pipeline.Causes;
import io.milena.connect.pipeline.ExactCopy;
import io.milena.connect.pipeline.Finding;
import io.milena.connect.pipeline.Finding.Severity;
import io.milena.connect.pipeline.Pipeline;
import io.milena.connect.pipeline.message.Verdict.Stage;
import io.milena.connect.transforms.PlainJson;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.json.JsonConverter;
import org.apache.kafka.connect.runtime.isolation.LoaderSwap;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.storage.SimpleHeaderConverter;
import org.apache.kafka.connect.transforms.Transformation;
import org.apache.kafka.connect.transforms.predicates.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Step 5: passes real records through the converters and transforms, and captures each record
 * before and after every transform. It then does the same with {@link SimulatedChanges}.
 */
final class RecordsStep {

  private static final int COUNT = 3;
  private static final String READ = "read";
  private static final int SHOWN_CHARACTERS_MAX = 2_000;
  private static final Duration READ_WAIT = Duration.ofSeconds(10);

  private final PipelineDryRun dryRun;
  private final List<ConsumerRecord<byte[], byte[]>> wouldBeWritten;
  private final PlainJson json = new PlainJson();

  /**
   * A source adds its records to {@code wouldBeWritten}. A sink reads from that list if its topics
   * are empty.
   */
  RecordsStep(PipelineDryRun dryRun, List<ConsumerRecord<byte[], byte[]>> wouldBeWritten) {
    this.dryRun = dryRun;
    this.wouldBeWritten = wouldBeWritten;
  }

  void run() throws Exception {
    if (dryRun.isFaulty(
        setting -> setting.matches("\\w+\\.converter.*|topics.*|transforms|predicates.*"))) {
      skip("a setting that this step needs is invalid");
    } else if (dryRun.setting(SourceSamples.ALLOWED).equalsIgnoreCase("false")) {
      skip(SourceSamples.ALLOWED + " is false");
    } else if (dryRun.isSink()) {
      trySink();
    } else if (dryRun.isFaulty(dryRun.connector().config().names()::contains)
        || dryRun.hasFault(Finding.Step.CONNECTION)) {
      skip("the source cannot be started with these settings");
    } else if (!SourceSamples.isHarmless(dryRun)) {
      skip(
          "reading may modify the external system: if it does not, set "
              + SourceSamples.ALLOWED
              + " = true");
    } else {
      trySource();
    }
  }

  private void skip(String reason) {
    dryRun.add(RECORDS, Severity.SKIPPED, "", reason);
  }

  /** A pipeline that is configured to skip invalid records is not rejected because of one. */
  private Severity ofInvalidRecord() {
    return dryRun.setting("errors.tolerance").equalsIgnoreCase("all")
        ? Severity.WARNING
        : Severity.ERROR;
  }

  private void report(Severity severity, String setting, String text) {
    if (severity == Severity.ERROR) {
      dryRun.fault(RECORDS, setting, text);
    } else {
      dryRun.add(RECORDS, severity, setting, text);
    }
  }

  private void trySource() throws Exception {
    List<SourceRecord> records = dryRun.inConnector(() -> new SourceSamples(dryRun).read(COUNT));
    if (records.isEmpty()) {
      dryRun.add(
          RECORDS,
          Severity.WARNING,
          "table.include.list",
          "the source returned no records: check that the data to read is named correctly and is"
              + " not empty");
    }
    Map<String, SourceRecord> changes = Map.of();
    SourceRecord row = null;
    for (SourceRecord read : records) {
      SourceRecord record = transform(READ, read, ofInvalidRecord());
      if (changes.isEmpty() && SimulatedChanges.isChangeEvent(read)) {
        changes = SimulatedChanges.of(read, dryRun.settings);
        row = record;
      }
      if (record != null) {
        wouldBeWritten.add(serialize(record));
      }
    }
    for (SourceRecord change : simulate(row, changes, Severity.ERROR)) {
      // A sink simulates its own changes, but must know whether it will receive tombstones.
      if (change.value() == null) {
        wouldBeWritten.add(serialize(change));
      }
    }
  }

  private ConsumerRecord<byte[], byte[]> serialize(SourceRecord record) throws Exception {
    return new ConsumerRecord<>(
        record.topic(),
        0,
        wouldBeWritten.size(),
        write("key", record.topic(), record.keySchema(), record.key()),
        record.value() == null
            ? null
            : write("value", record.topic(), record.valueSchema(), record.value()));
  }

  /**
   * Returns the changes that pass the transforms.
   *
   * @param row the transformed sample from which they are derived, or null if it did not pass
   */
  private <R extends ConnectRecord<R>> List<R> simulate(
      @Nullable R row, Map<String, R> changes, Severity onFailure) throws ClassNotFoundException {
    List<R> passed = new ArrayList<>();
    for (Map.Entry<String, R> change : changes.entrySet()) {
      if (!dryRun.hasFault(RECORDS)) {
        Optional.ofNullable(transform(change.getKey(), change.getValue(), onFailure))
            .ifPresent(passed::add);
      }
    }
    if (row != null) {
      passed.stream()
          .filter(change -> change.value() == null)
          .forEach(tombstone -> compareKeys(row, tombstone));
    }
    return passed;
  }

  private void compareKeys(ConnectRecord<?> row, ConnectRecord<?> tombstone) {
    String ofRow = stage(READ, row).key();
    String ofTombstone = stage(READ, tombstone).key();
    if (!ofRow.equals(ofTombstone)) {
      report(
          Severity.WARNING,
          "transforms",
          "a row gets the key %s, but its tombstone gets %s and will not delete it: choose the key in the source instead, as with Debezium's message.key.columns"
              .formatted(ofRow, ofTombstone));
    }
  }

  /** Returns an empty array if the converter cannot produce bytes without registering a schema. */
  private byte[] write(String side, String topic, Schema schema, Object data) throws Exception {
    String setting = side + ".converter";
    try {
      return Converters.with(
          dryRun,
          side,
          converter -> {
            if (converter instanceof DetectingConverter
                || converter instanceof JsonConverter
                || converter.getClass().getName().startsWith("org.apache.kafka.")) {
              return converter.fromConnectData(topic, schema, data);
            }
            if (converter instanceof RegistryConverter registry) {
              registry.checkWrite(topic, schema, data);
            } else {
              dryRun.add(
                  RECORDS,
                  Severity.NOTE,
                  setting,
                  setting + " is not tested, because it may register schemas");
            }
            return new byte[0];
          });
    } catch (DataException failure) {
      report(
          ofInvalidRecord(),
          setting,
          "%s cannot write a record for %s: %s".formatted(setting, topic, Causes.summary(failure)));
      return new byte[0];
    }
  }

  private void trySink() throws Exception {
    List<ConsumerRecord<byte[], byte[]>> records = firstOfTopics();
    if (records.isEmpty()) {
      records =
          wouldBeWritten.stream()
              .filter(record ->
                  isRead(record.topic())
                      && record.value() != null
                      && isConverted(record.key())
                      && isConverted(record.value()))
              .limit(COUNT)
              .toList();
    }
    if (records.isEmpty()) {
      skip("its topics have no records yet");
    }
    Map<String, SinkRecord> changes = Map.of();
    SinkRecord row = null;
    boolean expectsDeletes =
        wouldBeWritten.stream()
            .anyMatch(record -> isRead(record.topic()) && record.value() == null);
    for (ConsumerRecord<byte[], byte[]> bytes : records) {
      SchemaAndValue key = read("key", bytes, bytes.key());
      SchemaAndValue value = read("value", bytes, bytes.value());
      if (key != null && value != null) {
        long timestampMs = bytes.timestamp() < 0 ? System.currentTimeMillis() : bytes.timestamp();
        SinkRecord record =
            new SinkRecord(
                bytes.topic(),
                bytes.partition(),
                key.schema(),
                key.value(),
                value.schema(),
                value.value(),
                bytes.offset(),
                timestampMs,
                bytes.timestampType());
        SimpleHeaderConverter headers = new SimpleHeaderConverter();
        bytes
            .headers()
            .forEach(header ->
                record
                    .headers()
                    .add(
                        header.key(),
                        headers.toConnectHeader(bytes.topic(), header.key(), header.value())));
        SinkRecord transformed = transform(READ, record, ofInvalidRecord());
        if (changes.isEmpty()) {
          row = transformed;
          changes = SimulatedChanges.of(record, Map.of());
          expectsDeletes |= SimulatedChanges.isChangeEvent(record);
        }
        checkForTables(transformed);
      }
    }
    var _ = simulate(row, changes, expectsDeletes ? Severity.ERROR : Severity.WARNING);
  }

  private static boolean isConverted(byte @Nullable [] bytes) {
    return bytes == null || bytes.length > 0;
  }

  private void checkForTables(@Nullable SinkRecord record) {
    if (record == null || !dryRun.setting("connection.url").startsWith("jdbc:")) {
      return;
    }
    boolean infersColumns = ExactCopy.isEnabled(dryRun.settings);
    if (record.value() != null
        && record.valueSchema() == null
        && !(infersColumns && record.value() instanceof Map)) {
      dryRun.fault(
          RECORDS,
          "value.converter",
          "the values have no schemas, which a JDBC sink needs to derive its columns: keep"
              + " schemas.enable = true in both the source and this sink");
    } else if (record.value() != null
        && record.valueSchema() != null
        && record.valueSchema().type() != Schema.Type.STRUCT) {
      dryRun.fault(
          RECORDS,
          "value.converter",
          "the values are of type %s, but a JDBC sink needs rows: specify the converter that wrote them, or wrap them in a column with the transform HoistField$Value"
              .formatted(record.valueSchema().type().getName()));
    }
    if (dryRun.setting("primary.key.mode").equals("record_key")
        && (infersColumns ? record.key() == null : record.keySchema() == null)) {
      dryRun.fault(
          RECORDS,
          "primary.key.mode",
          "record_key requires keys with schemas, but these records have none: configure the source"
              + " to write them, or choose another mode");
    }
  }

  private boolean isRead(String topic) {
    return Pipeline.items(dryRun.settings, "topics").contains(topic)
        || topic.matches(dryRun.setting("topics.regex"));
  }

  private List<ConsumerRecord<byte[], byte[]>> firstOfTopics() {
    List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
    try (KafkaConsumer<byte[], byte[]> consumer =
        dryRun.worker.runtime().consumer(dryRun.settings, Map.of())) {
      List<TopicPartition> partitions = WorkerRuntime.partitions(consumer, this::isRead);
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
      long deadlineNanos = System.nanoTime() + READ_WAIT.toNanos();
      while (records.size() < COUNT
          && System.nanoTime() - deadlineNanos < 0
          && ends.entrySet().stream()
              .anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
        consumer.poll(Duration.ofMillis(200)).forEach(records::add);
      }
    }
    return records.stream().limit(COUNT).toList();
  }

  private @Nullable SchemaAndValue read(
      String side, ConsumerRecord<byte[], byte[]> record, byte @Nullable [] bytes)
      throws Exception {
    String setting = side + ".converter";
    try {
      SchemaAndValue data =
          Converters.with(
              dryRun,
              side,
              converter -> converter.toConnectData(record.topic(), record.headers(), bytes));
      if (bytes != null
          && data.value() instanceof Map<?, ?> fields
          && fields.containsKey("payload")
          && DetectingConverter.hasSchema(bytes)) {
        dryRun.add(RECORDS, Severity.WARNING, setting, ConverterAdvice.of(side, bytes));
      }
      return data;
    } catch (KafkaException failure) {
      report(
          ofInvalidRecord(),
          setting,
          "%s cannot read offset %d of %s-%d (%s); %s"
              .formatted(
                  setting,
                  record.offset(),
                  record.topic(),
                  record.partition(),
                  Causes.shortened(Causes.summary(failure), 200),
                  ConverterAdvice.of(side, bytes == null ? new byte[0] : bytes)));
      return null;
    }
  }

  /** Applies the transforms. Returns null if one of them drops the record or fails. */
  private <R extends ConnectRecord<R>> @Nullable R transform(
      String label, R read, Severity onFailure) throws ClassNotFoundException {
    List<Stage> stages = new ArrayList<>(List.of(stage(label, read)));
    dryRun.samples.add(stages);
    R record = read;
    for (String alias : Pipeline.items(dryRun.settings, "transforms")) {
      String prefix = "transforms." + alias + ".";
      if (dryRun.isFaulty(setting -> setting.startsWith(prefix))) {
        skip("the records cannot be processed past the invalid transform " + alias);
        return null;
      }
      if (dryRun.setting(prefix + "type").matches("(org\\.apache\\..*\\.)?Flatten\\$Value")) {
        warnOfReplacedNulls(prefix, record.value());
      }
      boolean isTombstone = record.value() == null;
      try {
        record = isChosen(prefix, record) ? apply(prefix, record) : record;
      } catch (RuntimeException failure) {
        String text =
            "transform %s fails at %s: %s%s"
                .formatted(
                    alias,
                    label.equals(READ) ? "record " + dryRun.samples.size() : "a simulated " + label,
                    Causes.summary(failure),
                    isTombstone ? ". " + Causes.tombstoneRemedy(alias) : "");
        report(onFailure, prefix + "type", text);
        return null;
      }
      if (record == null) {
        stages.add(new Stage(alias, "", "", ""));
        return null;
      }
      stages.add(stage(alias, record));
    }
    return record;
  }

  /** Unlike Kafka's other transforms, Flatten has no {@code replace.null.with.default}. */
  private void warnOfReplacedNulls(String prefix, @Nullable Object value) {
    if (value instanceof Struct struct) {
      for (Field field : struct.schema().fields()) {
        if (field.schema().isOptional() && field.schema().defaultValue() != null) {
          dryRun.add(
              RECORDS,
              Severity.WARNING,
              prefix + "type",
              "Flatten replaces NULL in field '%s' with the field's default"
                  .formatted(field.name()));
        }
        warnOfReplacedNulls(prefix, struct.getWithoutDefault(field.name()));
      }
    }
  }

  @SuppressWarnings("unchecked") // Transforms accept both source and sink records.
  private <R extends ConnectRecord<R>> @Nullable R apply(String prefix, R record)
      throws ClassNotFoundException {
    try (Transformation<R> transform =
            (Transformation<R>) dryRun.plugin(dryRun.setting(prefix + "type"));
        LoaderSwap _ =
            dryRun.worker.plugins().withClassLoader(transform.getClass().getClassLoader())) {
      transform.configure(Utils.entriesWithPrefix(dryRun.settings, prefix));
      return transform.apply(record);
    }
  }

  @SuppressWarnings("unchecked") // Predicates accept both source and sink records.
  private <R extends ConnectRecord<R>> boolean isChosen(String transform, R record)
      throws ClassNotFoundException {
    String alias = dryRun.setting(transform + "predicate");
    if (alias.isEmpty()) {
      return true;
    }
    if (!Pipeline.items(dryRun.settings, "predicates").contains(alias)) {
      throw new ConnectException("add '%s' to predicates".formatted(alias));
    }
    String prefix = "predicates." + alias + ".";
    try (Predicate<R> predicate = (Predicate<R>) dryRun.plugin(dryRun.setting(prefix + "type"));
        LoaderSwap _ =
            dryRun.worker.plugins().withClassLoader(predicate.getClass().getClassLoader())) {
      predicate.configure(Utils.entriesWithPrefix(dryRun.settings, prefix));
      return predicate.test(record) != Boolean.parseBoolean(dryRun.setting(transform + "negate"));
    }
  }

  private Stage stage(String name, ConnectRecord<?> record) {
    return new Stage(
        name,
        String.valueOf(record.topic()),
        Causes.shortened(json.readable(record.keySchema(), record.key()), SHOWN_CHARACTERS_MAX),
        Causes.shortened(
            json.readable(record.valueSchema(), record.value()), SHOWN_CHARACTERS_MAX));
  }
}
