package io.milena.faults;

import io.milena.ClientAccess;
import io.milena.faults.JobJournal.Event;
import io.milena.faults.JobJournal.Job;
import io.milena.faults.JobJournal.Type;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.IntegerDeserializer;

/**
 * A member of a group that records its jobs in a {@link JobJournal}. The group has the name of the
 * topic. An unexpected exception ends the process.
 */
public final class JobWorker {

  /** The group protocols. */
  enum Protocol {
    /** KIP-932. */
    SHARE,
    /** KIP-848. */
    CONSUMER
  }

  private static final int REQUEST_TIMEOUT_MS = 3_000;
  private static final Duration POLL = Duration.ofMillis(100);

  /** This is not the client's default API timeout, because that also limits its initialization. */
  private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(5);

  /** A share consumer releases one in this many jobs at their first delivery. */
  private static final int RELEASED_ONE_IN = 10;

  private final Map<String, Object> settings;
  private final String topic;
  private final JobJournal journal;
  private final String name;

  private JobWorker(ClientAccess access, String topic, JobJournal journal, String name) {
    this.topic = topic;
    this.journal = journal;
    this.name = name;
    settings =
        new HashMap<>(
            access.with(
                Map.of(
                    "group.id",
                    topic,
                    "client.id",
                    name,
                    "key.deserializer",
                    IntegerDeserializer.class,
                    "value.deserializer",
                    IntegerDeserializer.class,
                    "request.timeout.ms",
                    REQUEST_TIMEOUT_MS,
                    "socket.connection.setup.timeout.ms",
                    2_000)));
    settings.putAll(ClientAccess.SHORT_BACKOFFS);
  }

  /**
   * The arguments are the client properties file, the protocol, the topic, the journal and a name.
   */
  public static void main(String[] arguments) throws IOException {
    JobWorker worker =
        new JobWorker(
            ClientAccess.read(Path.of(arguments[0])),
            arguments[2],
            new JobJournal(Path.of(arguments[3])),
            arguments[4]);
    switch (Protocol.valueOf(arguments[1])) {
      case SHARE -> worker.share();
      case CONSUMER -> worker.consume();
    }
  }

  private void share() throws IOException {
    settings.put("share.acknowledgement.mode", "explicit");
    try (var consumer = new KafkaShareConsumer<Integer, Integer>(settings)) {
      consumer.subscribe(List.of(topic));
      long previousPollMs = 0;
      while (true) {
        // A response can wait in the client since the previous poll, and its request is older.
        long sentAfterMs = Math.max(0, previousPollMs - REQUEST_TIMEOUT_MS);
        previousPollMs = System.currentTimeMillis();
        ConsumerRecords<Integer, Integer> records = consumer.poll(POLL);
        if (!records.isEmpty()) {
          acknowledge(consumer, records, sentAfterMs);
        }
      }
    }
  }

  private void acknowledge(
      KafkaShareConsumer<Integer, Integer> consumer,
      ConsumerRecords<Integer, Integer> records,
      long sentAfterMs)
      throws IOException {
    List<Event> received = new ArrayList<>();
    List<ConsumerRecord<Integer, Integer>> accepted = new ArrayList<>();
    for (ConsumerRecord<Integer, Integer> record : records) {
      if (record.offset() % RELEASED_ONE_IN == 0 && record.deliveryCount().orElseThrow() == 1) {
        received.add(event(Type.RELEASING, record, sentAfterMs));
        consumer.acknowledge(record, AcknowledgeType.RELEASE);
      } else {
        received.add(event(Type.ACCEPTING, record, sentAfterMs));
        accepted.add(record);
        consumer.acknowledge(record);
      }
    }
    // In reverse, two jobs of one key in the same poll show up as a violation of their order.
    journal.append(received.reversed());
    List<Integer> confirmed = new ArrayList<>();
    consumer
        .commitSync(COMMIT_TIMEOUT)
        .forEach((partition, error) -> {
          if (error.isEmpty()) {
            confirmed.add(partition.partition());
          }
        });
    accepted.removeIf(record -> !confirmed.contains(record.partition()));
    journal.append(events(Type.CONFIRMED, accepted, System.currentTimeMillis()));
  }

  private void consume() throws IOException {
    settings.put("group.protocol", "consumer");
    settings.put("auto.offset.reset", "earliest");
    settings.put("enable.auto.commit", "false");
    try (var consumer = new KafkaConsumer<Integer, Integer>(settings)) {
      consumer.subscribe(List.of(topic));
      while (true) {
        try {
          ConsumerRecords<Integer, Integer> records = consumer.poll(POLL);
          if (!records.isEmpty()) {
            journal.append(events(Type.ACCEPTING, records, 0));
            consumer.commitSync(records.nextOffsets(), COMMIT_TIMEOUT);
            journal.append(events(Type.CONFIRMED, records, System.currentTimeMillis()));
          }
        } catch (CommitFailedException | RetriableException failure) {
          System.out.println("not committed: " + failure);
        }
      }
    }
  }

  private List<Event> events(
      Type type, Iterable<ConsumerRecord<Integer, Integer>> records, long timeMs) {
    List<Event> events = new ArrayList<>();
    records.forEach(record -> events.add(event(type, record, timeMs)));
    return events;
  }

  private Event event(Type type, ConsumerRecord<Integer, Integer> record, long timeMs) {
    return new Event(type, name, new Job(record.key(), record.value()), timeMs);
  }
}
