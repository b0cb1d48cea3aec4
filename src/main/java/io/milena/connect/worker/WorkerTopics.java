package io.milena.connect.worker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.connect.pipeline.Causes;
import io.milena.connect.pipeline.WorkerGroup;
import io.milena.connect.pipeline.message.Messages;
import io.milena.connect.pipeline.message.Overview;
import io.milena.connect.pipeline.message.WorkerReport;
import io.milena.connect.pipeline.message.WorkerRequest;
import io.milena.connect.pipeline.message.WorkerResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A worker's access to the topics for its reports and requests. */
final class WorkerTopics {

  private static final Logger LOG = LoggerFactory.getLogger(WorkerTopics.class);
  private static final String RETENTION_MS = Long.toString(Duration.ofMinutes(10).toMillis());
  private static final String MESSAGE_BYTES_MAX = Integer.toString(8 << 20);

  private final WorkerGroup group;
  private final KafkaProducer<byte[], byte[]> producer;
  private final KafkaConsumer<byte[], byte[]> consumer;

  private final StandalonePipelines standalone;

  /** Creates the topics if they do not exist. */
  WorkerTopics(WorkerGroup group, Admin admin, Map<String, Object> client, boolean isStandalone)
      throws InterruptedException, ExecutionException {
    this.group = group;
    standalone = new StandalonePipelines(group);
    Map<String, String> shortLived =
        Map.of(
            "retention.ms",
            RETENTION_MS,
            "segment.ms",
            RETENTION_MS,
            "cleanup.policy",
            "delete",
            "message.timestamp.type",
            "LogAppendTime",
            "max.message.bytes",
            MESSAGE_BYTES_MAX);
    List<NewTopic> topics =
        Stream.of(group.reports(), group.requests())
            .map(each ->
                new NewTopic(each.topic(), Optional.of(1), Optional.empty()).configs(shortLived))
            .collect(Collectors.toCollection(ArrayList::new));
    if (isStandalone) {
      topics.add(standalone.topic());
    }
    for (KafkaFuture<Void> created : admin.createTopics(topics).values().values()) {
      try {
        created.get();
      } catch (ExecutionException failure) {
        if (!(failure.getCause() instanceof TopicExistsException)) {
          throw failure;
        }
      }
    }
    Map<String, Object> settings = new HashMap<>(client);
    settings.put(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, MESSAGE_BYTES_MAX);
    settings.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, WorkerReport.LIFETIME.toMillis());
    settings.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
    producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    consumer =
        new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
  }

  /** Returns the workers that are already running, and starts receiving requests. */
  Overview join() {
    Overview others = Overview.read(consumer, group, System.currentTimeMillis());
    standalone.read(consumer);
    consumer.assign(List.of(group.requests(), group.reports()));
    consumer.endOffsets(consumer.assignment()).forEach(consumer::seek);
    return others;
  }

  /**
   * Waits up to a minute for requests to a worker. Only one thread may call it.
   *
   * @param reports receives the other workers' reports
   */
  List<WorkerRequest> requestsTo(String worker, Consumer<WorkerReport> reports) {
    List<WorkerRequest> requests = new ArrayList<>();
    for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMinutes(1))) {
      boolean isOwn = Arrays.equals(record.key(), worker.getBytes(UTF_8));
      if (record.topic().equals(group.reports().topic())) {
        if (!isOwn) {
          Messages.read(record.value(), WorkerReport.class).ifPresent(reports);
        }
      } else if (isOwn
          && System.currentTimeMillis() - record.timestamp() < WorkerRequest.TIMEOUT.toMillis()) {
        Messages.read(record.value(), WorkerRequest.class).ifPresent(requests::add);
      }
    }
    return requests;
  }

  void report(WorkerReport report) {
    send(group.reports(), report.worker(), report);
    if (!report.leaving()) {
      standalone.changesFor(report).forEach(this::send);
    }
  }

  void respond(WorkerRequest request, WorkerResponse response) {
    send(group.requests(), request.id(), response);
  }

  private void send(TopicPartition to, String key, Object message) {
    send(
        new ProducerRecord<>(
            to.topic(), to.partition(), key.getBytes(UTF_8), Messages.bytes(message)));
  }

  private void send(ProducerRecord<byte[], byte[]> record) {
    producer.send(
        record,
        (_, failure) -> {
          if (failure != null) {
            LOG.warn("Cannot write to {}: {}", record.topic(), Causes.summary(failure));
          }
        });
  }

  /** Closes the producer, waiting briefly for pending records to be sent. */
  void close() {
    producer.close(WorkerReport.INTERVAL);
  }
}
