package io.milena.disks;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.ClientAccess;
import io.milena.node.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** A new topic with a producer and a consumer, which have their own connections. */
final class TopicClient implements AutoCloseable {

  final String name;
  private final KafkaProducer<String, String> producer;
  private final KafkaConsumer<String, String> consumer;

  TopicClient(ClientAccess access, NewTopic topic) throws Exception {
    name = topic.name();
    try (Admin admin = access.admin()) {
      admin.createTopics(List.of(topic)).all().get();
    }
    producer =
        new KafkaProducer<>(
            access.with(Map.of("acks", "all", "linger.ms", "0")),
            new StringSerializer(),
            new StringSerializer());
    consumer =
        new KafkaConsumer<>(
            access.with(Map.of()), new StringDeserializer(), new StringDeserializer());
    consumer.assign(List.of(new TopicPartition(name, 0)));
    consumer.seek(new TopicPartition(name, 0), 0);
  }

  Future<RecordMetadata> send(int partition, String value) {
    return producer.send(new ProducerRecord<>(name, partition, null, value));
  }

  /** Makes the next read start at the beginning. */
  void rewind() {
    consumer.seek(new TopicPartition(name, 0), 0);
  }

  /** Starts to read this many records from partition 0. */
  CompletableFuture<List<String>> receive(int count) {
    CompletableFuture<List<String>> result = new CompletableFuture<>();
    Thread.ofPlatform()
        .daemon()
        .start(() -> {
          List<String> values = new ArrayList<>();
          try {
            Await.until(
                () -> {
                  consumer.poll(Duration.ofMillis(100)).forEach(each -> values.add(each.value()));
                  return values.size() >= count;
                },
                count + " records of " + name);
            result.complete(values);
          } catch (Exception | AssertionError failure) {
            result.completeExceptionally(failure);
          }
        });
    return result;
  }

  /** Writes a record to partition 0 and reads it back. Returns the time that this takes. */
  Duration roundTrip() throws Exception {
    long startNanos = System.nanoTime();
    send(0, "probe").get(20, TimeUnit.SECONDS);
    assertThat(receive(1).get(20, TimeUnit.SECONDS)).containsExactly("probe");
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }

  @Override
  public void close() {
    producer.close(Duration.ZERO);
    consumer.close();
  }
}
