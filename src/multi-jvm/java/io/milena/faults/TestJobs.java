package io.milena.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes single jobs to a topic, and takes them with a share group of the same name. */
record TestJobs(FaultCluster cluster, String topic) {

  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(180);

  /** Produces records one by one, and returns the offset of the last. */
  long produce(String... values) throws Exception {
    long offset = -1;
    try (var producer =
        new KafkaProducer<>(
            cluster.access().with(Map.of()), new StringSerializer(), new StringSerializer())) {
      for (String value : values) {
        offset = producer.send(new ProducerRecord<>(topic, value)).get().offset();
      }
    }
    return offset;
  }

  /** Returns a subscribed consumer that acknowledges explicitly, and whose locks never expire. */
  KafkaShareConsumer<String, String> worker() throws Exception {
    cluster.configureGroup(
        topic,
        Map.of(
            "share.retry.backoff.ms",
            "0",
            "share.auto.offset.reset",
            "earliest",
            "share.record.lock.duration.ms",
            "3600000"));
    var worker =
        new KafkaShareConsumer<>(
            cluster
                .access()
                .with(Map.of("group.id", topic, "share.acknowledgement.mode", "explicit")),
            new StringDeserializer(),
            new StringDeserializer());
    worker.subscribe(List.of(topic));
    return worker;
  }

  /** Returns the next jobs that a worker receives. */
  static List<ConsumerRecord<String, String>> take(KafkaShareConsumer<String, String> worker) {
    List<ConsumerRecord<String, String>> jobs = new ArrayList<>();
    Await.until(
        () -> {
          worker.poll(Duration.ofMillis(100)).forEach(jobs::add);
          return !jobs.isEmpty();
        },
        "a job",
        TIMEOUT_NANOS);
    return jobs;
  }

  /** Waits until the cluster has confirmed a worker's acknowledgements. */
  static void commit(KafkaShareConsumer<String, String> worker) {
    assertThat(worker.commitSync().values()).containsOnly(Optional.empty());
  }

  /** Accepts the next jobs, and returns their values. */
  static List<String> accept(KafkaShareConsumer<String, String> worker) {
    List<ConsumerRecord<String, String>> jobs = take(worker);
    jobs.forEach(worker::acknowledge);
    commit(worker);
    return jobs.stream().map(ConsumerRecord::value).toList();
  }
}
