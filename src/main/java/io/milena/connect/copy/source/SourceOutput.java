package io.milena.connect.copy.source;

import io.milena.connect.copy.ChangeEvent;
import io.milena.connect.copy.RuntimeField;
import io.milena.connect.copy.WorkerRuntime;
import io.milena.connect.pipeline.ExactCopy;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.runtime.AbstractWorkerSourceTask;
import org.apache.kafka.connect.runtime.TransformationChain;
import org.apache.kafka.connect.runtime.errors.ProcessingContext;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;
import org.apache.kafka.connect.util.TopicAdmin;
import org.apache.kafka.connect.util.TopicCreation;
import org.jspecify.annotations.Nullable;

/**
 * Takes the place of a source task's transforms in Connect's runtime. It lets {@link Verbatim}
 * records pass, names the table of each row in a header, and creates the topics of tables.
 */
final class SourceOutput extends TransformationChain<SourceRecord, SourceRecord> {

  /** A consumer that is away for the default retention of other topics must miss nothing. */
  private static final String WEEK_MS = Long.toString(Duration.ofDays(7).toMillis());

  private final Object runtime;
  private final TransformationChain<SourceRecord, SourceRecord> transforms;
  private final TableTopics topics;
  private final SourceGauge gauge;
  private final String heartbeatTopic;
  private final Set<String> prepared = new HashSet<>();

  private Consumer<String> beforeFirstRow = _ -> {};
  private @Nullable ProcessingContext<SourceRecord> last;
  private boolean hasSkipped;

  private SourceOutput(
      Object runtime, Map<String, String> settings, TableTopics topics, SourceGauge gauge) {
    super(List.of(), null);
    this.runtime = runtime;
    this.topics = topics;
    this.gauge = gauge;
    transforms = RuntimeField.TRANSFORMS.of(runtime);
    heartbeatTopic = ExactCopy.heartbeatTopic(settings);
  }

  /** Installs an instance for a starting task, on whose thread this must be called. */
  static SourceOutput install(
      WorkerRuntime worker,
      SourceTask task,
      Map<String, String> settings,
      TableTopics topics,
      SourceGauge gauge) {
    Object runtime =
        RuntimeField.TASKS.<Map<?, ?>>of(worker.worker()).values().stream()
            .filter(each ->
                each instanceof AbstractWorkerSourceTask
                    && task.equals(RuntimeField.SOURCE_TASK.of(each)))
            .findFirst()
            .orElseThrow(() -> new ConnectException("the task was stopped while it started"));
    for (RuntimeField field : List.of(RuntimeField.KEY_CONVERTER, RuntimeField.VALUE_CONVERTER)) {
      field.set(runtime, Plugin.wrapInstance(new Verbatim.Passing(field.of(runtime)), null, ""));
    }
    SourceOutput output = new SourceOutput(runtime, settings, topics, gauge);
    RuntimeField.TRANSFORMS.set(runtime, output);
    return output;
  }

  /** Sets the action for each topic, before the task writes its first row to it. */
  void beforeFirstRow(Consumer<String> action) {
    beforeFirstRow = action;
  }

  /**
   * Waits until the cluster has every record that the task has returned.
   *
   * @return false if {@code errors.tolerance = all} has skipped one of them since the last call
   */
  boolean flush() {
    RuntimeField.PRODUCER.<Producer<?, ?>>of(runtime).flush();
    boolean isComplete = !hasSkipped && (last == null || !last.failed());
    hasSkipped = false;
    last = null;
    return isComplete;
  }

  /** Returns what a row would be written as, or null unless it is a row that has a key. */
  @Nullable SourceRecord preview(SourceRecord row) {
    // A transform may change the headers in place.
    SourceRecord copy =
        row.newRecord(
            row.topic(),
            row.kafkaPartition(),
            row.keySchema(),
            row.key(),
            row.valueSchema(),
            row.value(),
            row.timestamp());
    SourceRecord result = transforms.apply(new ProcessingContext<>(copy), copy);
    return result != null
            && result.topic() != null
            && result.value() != null
            && topics.identifiesRow(row.key(), result.key())
        ? result
        : null;
  }

  @Override
  public @Nullable SourceRecord apply(
      ProcessingContext<SourceRecord> context, SourceRecord record) {
    hasSkipped |= last != null && last.failed();
    last = context;
    if (record.key() instanceof Verbatim) {
      if (record.topic().equals(heartbeatTopic) && prepared.add(heartbeatTopic)) {
        create(heartbeatTopic, true, Map.of("retention.ms", "3600000", "segment.ms", "3600000"));
      }
      return record;
    }
    SourceRecord result = transforms.apply(context, record);
    ChangeEvent event = ChangeEvent.of(record.value());
    if (result == null
        || result.topic() == null
        || (event == null && record.value() != null)
        || !topics.identifiesRow(record.key(), result.key())) {
      return Verbatim.REPLACEMENTS.equals(record.sourcePartition()) ? null : result;
    }
    if (prepared.add(result.topic())) {
      beforeFirstRow.accept(result.topic());
      prepareForRows(result);
    }
    if (event != null && result.value() != null) {
      topics.mark(result, event.table());
    }
    return result;
  }

  private void prepareForRows(SourceRecord first) {
    Map<String, String> defaults = new HashMap<>();
    defaults.put(TopicConfig.CLEANUP_POLICY_CONFIG, TopicConfig.CLEANUP_POLICY_COMPACT);
    defaults.put(TopicConfig.DELETE_RETENTION_MS_CONFIG, WEEK_MS);
    if (ChangeEvent.of(first.value()) != null) {
      // The consumers of change events may need each of them, not only a row's latest.
      defaults.put(TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG, WEEK_MS);
    }
    NewTopic topic = create(first.topic(), false, defaults);
    if (topic != null
        && TopicConfig.CLEANUP_POLICY_COMPACT.equals(
            topic.configs().get(TopicConfig.CLEANUP_POLICY_CONFIG))) {
      gauge.tableTopics().add(first.topic());
    }
  }

  /**
   * Creates a topic unless it exists. The pipeline's {@code topic.creation} settings take
   * precedence. Returns null if the pipeline does not create its topics.
   */
  private @Nullable NewTopic create(String name, boolean isOwn, Map<String, String> defaults) {
    TopicCreation creation = RuntimeField.TOPIC_CREATION.of(runtime);
    if (!creation.isTopicCreationEnabled()) {
      return null;
    }
    NewTopic chosen = creation.findFirstGroup(name).newTopic(name);
    Map<String, String> configs = new HashMap<>(defaults);
    if (!isOwn) {
      configs.putAll(chosen.configs());
    }
    NewTopic topic =
        new NewTopic(name, isOwn ? 1 : chosen.numPartitions(), chosen.replicationFactor())
            .configs(configs);
    TopicAdmin admin = RuntimeField.ADMIN.of(runtime);
    if (admin.describeTopics(name).isEmpty()) {
      admin.createOrFindTopics(topic);
    }
    return topic;
  }

  @Override
  public void close() {
    transforms.close();
  }
}
