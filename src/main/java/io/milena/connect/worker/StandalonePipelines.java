package io.milena.connect.worker;

import static io.milena.connect.pipeline.WorkerGroup.CONNECTOR_STATUS;

import io.milena.common.Ranges;
import io.milena.connect.copy.WorkerRuntime;
import io.milena.connect.pipeline.WorkerGroup;
import io.milena.connect.pipeline.message.PipelineStatus;
import io.milena.connect.pipeline.message.WorkerReport;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;

/**
 * Lists the pipelines of a standalone worker in the group's status topic, as Connect does for other
 * workers. Reports expire, so this is how a node can name the pipelines of a stopped worker.
 */
final class StandalonePipelines {

  /** A status in Connect's format, because the group may later have other workers. */
  private static final byte[] STATUS =
      Utils.utf8(
          "{\"state\":\"UNASSIGNED\",\"trace\":null,\"worker_id\":\"standalone\",\"generation\":0}");

  private final String topic;
  private Set<String> listed = new HashSet<>();

  StandalonePipelines(WorkerGroup group) {
    topic = group.statusTopic();
  }

  NewTopic topic() {
    return new NewTopic(topic, Optional.of(1), Optional.empty())
        .configs(Map.of("cleanup.policy", "compact"));
  }

  /** Reads what an earlier worker has listed. The consumer is reassigned. */
  void read(KafkaConsumer<byte[], byte[]> consumer) {
    List<TopicPartition> partitions = WorkerRuntime.partitions(consumer, topic::equals);
    Map<TopicPartition, Long> starts = consumer.beginningOffsets(partitions);
    consumer
        .endOffsets(partitions)
        .forEach((partition, end) ->
            Ranges.read(consumer, partition, starts.getOrDefault(partition, 0L), end, this::add));
  }

  private void add(ConsumerRecord<byte[], byte[]> record) {
    String key = record.key() == null ? "" : Utils.utf8(record.key());
    var _ = Arrays.equals(record.value(), STATUS) ? listed.add(key) : listed.remove(key);
  }

  /** Returns the records that update the list. Any other worker removes what it does not run. */
  List<ProducerRecord<byte[], byte[]>> changesFor(WorkerReport report) {
    Set<String> keys =
        report.pipelines().stream()
            .filter(pipeline -> !pipeline.type().isEmpty())
            .map(PipelineStatus::name)
            .map(name -> CONNECTOR_STATUS + name)
            .collect(Collectors.toSet());
    List<ProducerRecord<byte[], byte[]>> records = new ArrayList<>();
    listed.stream()
        .filter(key -> !keys.contains(key))
        .forEach(key -> records.add(new ProducerRecord<>(topic, Utils.utf8(key), null)));
    keys.stream()
        .filter(key -> report.standalone() && !listed.contains(key))
        .forEach(key -> records.add(new ProducerRecord<>(topic, Utils.utf8(key), STATUS)));
    listed = report.standalone() ? keys : Set.of();
    return records;
  }
}
