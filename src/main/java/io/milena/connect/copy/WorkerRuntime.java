package io.milena.connect.copy;

import io.milena.connect.pipeline.Pipeline;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.runtime.Herder;
import org.apache.kafka.connect.runtime.Worker;
import org.apache.kafka.connect.runtime.WorkerConfig;
import org.apache.kafka.connect.runtime.isolation.LoaderSwap;
import org.apache.kafka.connect.runtime.rest.entities.ConnectorInfo;
import org.apache.kafka.connect.runtime.rest.entities.ConnectorOffsets;
import org.apache.kafka.connect.storage.Converter;
import org.apache.kafka.connect.util.FutureCallback;

/**
 * Access to a worker's plugins, offsets and cluster on behalf of a pipeline.
 *
 * @param settings the worker's configuration
 * @param client the settings with which the worker's clients connect to the cluster
 */
public record WorkerRuntime(Herder herder, WorkerConfig settings, Map<String, Object> client) {

  private static final Pattern OWN_CONNECTION =
      Pattern.compile("(?:producer|consumer)\\.override\\.((?:bootstrap|security|sasl|ssl)\\..*)");

  public Worker worker() {
    return RuntimeField.WORKER.of(herder);
  }

  /** Returns the settings of a pipeline with its variables resolved; empty if it does not exist. */
  public Map<String, String> resolved(String pipeline) {
    ConnectorInfo connector = herder.connectorInfo(pipeline);
    return connector == null
        ? Map.of()
        : worker().configTransformer().transform(connector.config());
  }

  /** Returns the class loader of a pipeline's connector. */
  public ClassLoader loader(Map<String, String> pipeline) {
    return herder.plugins().connectorClass(pipeline.get(Pipeline.CONNECTOR)).getClassLoader();
  }

  /** Reads the offsets that a connector would start with. It need not exist. */
  public Future<ConnectorOffsets> offsets(String name, Map<String, String> pipeline) {
    FutureCallback<ConnectorOffsets> offsets = new FutureCallback<>();
    worker().connectorOffsets(name, pipeline, offsets);
    return offsets;
  }

  /**
   * Creates a consumer of raw bytes that joins no group.
   *
   * @param pipeline the settings of a pipeline, which may name its own cluster or credentials
   * @param more further settings of the consumer, which by default is read_committed
   */
  public KafkaConsumer<byte[], byte[]> consumer(
      Map<String, String> pipeline, Map<String, String> more) {
    Map<String, Object> all = connection(pipeline);
    all.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
    all.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
    all.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
    all.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 50);
    all.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
    all.putAll(more);
    // The client loads its classes through the thread's loader, which may be a plugin's.
    try (LoaderSwap _ = herder.plugins().withClassLoader(getClass().getClassLoader())) {
      return new KafkaConsumer<>(all, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }
  }

  /** Creates an admin client for the cluster of a pipeline, with the pipeline's credentials. */
  public Admin admin(Map<String, String> pipeline) {
    try (LoaderSwap _ = herder.plugins().withClassLoader(getClass().getClassLoader())) {
      return Admin.create(connection(pipeline));
    }
  }

  /** Returns the client settings of a pipeline, which may name its own cluster or credentials. */
  public Map<String, Object> connection(Map<String, String> pipeline) {
    Map<String, Object> all = new HashMap<>(client);
    pipeline.forEach((setting, value) -> {
      Matcher own = OWN_CONNECTION.matcher(setting);
      if (own.matches()) {
        all.put(own.group(1), value);
      }
    });
    return all;
  }

  /** Returns the end offsets of the chosen topics, including the records of open transactions. */
  public Map<TopicPartition, Long> ends(Map<String, String> pipeline, Predicate<String> isChosen) {
    try (KafkaConsumer<byte[], byte[]> consumer =
        consumer(pipeline, Map.of(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_uncommitted"))) {
      return consumer.endOffsets(partitions(consumer, isChosen));
    }
  }

  /** Lists the partitions of the chosen topics. */
  public static List<TopicPartition> partitions(
      KafkaConsumer<?, ?> consumer, Predicate<String> isChosen) {
    return consumer.listTopics().values().stream()
        .flatMap(List::stream)
        .filter(each -> isChosen.test(each.topic()))
        .map(each -> new TopicPartition(each.topic(), each.partition()))
        .toList();
  }

  /** Returns a converter that reads any format, with the pipeline's settings for the registry. */
  public Converter reader(Map<String, String> pipeline, boolean isKey) {
    String setting = isKey ? "key.converter" : "value.converter";
    Converter converter = new DetectingConverter();
    converter.configure(
        Utils.entriesWithPrefix(
            pipeline.containsKey(setting) ? pipeline : settings.originalsStrings(), setting + "."),
        isKey);
    return converter;
  }
}
