package io.milena.faults;

import static java.util.stream.Collectors.toMap;

import io.milena.ClientAccess;
import io.milena.faults.DamageData.Written;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Reads all {@link DamageData} once, as new clients would, and collects what is wrong. An error is
 * not wrong, and the request is repeated.
 */
final class DamageProbe implements AutoCloseable {

  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);
  private static final int LOOKUPS_BY_TIME = 4;

  private final DamageData data;
  private final List<Integer> registries;
  private final Admin admin;
  private final HttpClient http;
  private final KafkaConsumer<String, String> consumer;
  private final Map<TopicPartition, NavigableMap<Long, Written>> unread = new HashMap<>();
  private final Map<String, CompletableFuture<String>> pending = new HashMap<>();
  private final Set<String> unanswered = new TreeSet<>();
  private final Map<String, String> answers = new HashMap<>();
  private final Set<String> wrong = new TreeSet<>();

  /**
   * @param registries the nodes from which to request the schemas
   */
  DamageProbe(ClientAccess access, DamageData data, List<Integer> registries) {
    this.data = data;
    this.registries = registries;
    String timeout = Long.toString(REQUEST_TIMEOUT.toMillis());
    Map<String, Object> settings =
        access.with(Map.of("request.timeout.ms", timeout, "default.api.timeout.ms", timeout));
    settings.putAll(ClientAccess.SHORT_BACKOFFS);
    admin = Admin.create(settings);
    http = access.httpClient();
    settings.put("isolation.level", "read_committed");
    settings.put("check.crcs", "false"); // This is the default of librdkafka.
    settings.put("auto.offset.reset", "none");
    settings.put("allow.auto.create.topics", "false");
    settings.put("fetch.max.wait.ms", "100");
    consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.assign(data.written().keySet());
    for (TopicPartition partition : data.written().keySet()) {
      consumer.seek(partition, 0);
      unread.put(partition, data.required(partition));
    }
    sendRequests();
  }

  /** Reads for a moment, and returns whether all records and responses have been received. */
  boolean advance() {
    consume();
    for (String request : List.copyOf(pending.keySet())) {
      if (pending.get(request).isDone()) {
        CompletableFuture<String> response = pending.remove(request);
        if (!response.isCompletedExceptionally()) {
          check(request, response.join());
        }
      }
    }
    if (pending.isEmpty() && !unanswered.isEmpty()) {
      sendRequests();
    }
    return missing().isEmpty();
  }

  private void check(String request, String answer) {
    unanswered.remove(request);
    answers.put(request, answer);
    String expected = data.answers().get(request.replaceFirst(" at node \\d$", " at node 1"));
    if (expected != null && !expected.equals(answer)) {
      wrong.add("%s is %s instead of %s".formatted(request, answer, expected));
    }
  }

  private void consume() {
    ConsumerRecords<String, String> records;
    try {
      records = consumer.poll(Duration.ofMillis(50));
    } catch (OffsetOutOfRangeException reset) {
      // With the default settings, the consumer would skip or repeat records without an error.
      reset.partitions().forEach(partition -> giveUp(partition, reset.getMessage()));
      return;
    } catch (KafkaException _) {
      return;
    }
    for (ConsumerRecord<String, String> record : records) {
      var partition = new TopicPartition(record.topic(), record.partition());
      var read = new Written(record.key(), record.value(), record.timestamp());
      if (!read.equals(data.written().get(partition).get(record.offset()))) {
        giveUp(partition, "%s is not committed at offset %d".formatted(read, record.offset()));
      }
      unread.get(partition).remove(record.offset());
    }
    records
        .nextOffsets()
        .forEach((partition, next) -> {
          Set<Long> skipped = unread.get(partition).headMap(next.offset()).keySet();
          if (!skipped.isEmpty()) {
            giveUp(partition, "the consumer has skipped the offsets " + skipped);
          }
        });
  }

  private void giveUp(TopicPartition partition, String problem) {
    wrong.add(partition + ": " + problem);
    unread.get(partition).clear();
    consumer.pause(List.of(partition));
  }

  private void sendRequests() {
    listOffsets("start offset", _ -> OffsetSpec.earliest());
    listOffsets("end offset", _ -> OffsetSpec.latest());
    for (int i = 1; i <= LOOKUPS_BY_TIME; i++) {
      int lookup = i;
      listOffsets(
          "lookup " + lookup + " by time",
          partition -> {
            List<Written> records = new ArrayList<>(data.required(partition).values());
            int index = (records.size() - 1) * lookup / LOOKUPS_BY_TIME;
            return OffsetSpec.forTimestamp(records.get(index).timestamp());
          });
    }
    askCoordinators();
    expect("the list of topics", admin.listTopics().names(), TreeSet::new);
    var topic = new ConfigResource(ConfigResource.Type.TOPIC, DamageData.PLAIN);
    expect(
        "retention.ms",
        admin.describeConfigs(List.of(topic)).values().get(topic),
        config -> config.get("retention.ms").value());
    registries.forEach(this::askRegistry);
  }

  private void listOffsets(String name, Function<TopicPartition, OffsetSpec> specification) {
    Set<TopicPartition> partitions = data.written().keySet();
    var result =
        admin.listOffsets(
            partitions.stream().collect(toMap(partition -> partition, specification)),
            new ListOffsetsOptions(IsolationLevel.READ_COMMITTED));
    for (TopicPartition partition : partitions) {
      expect(partition + ": " + name, result.partitionResult(partition), found -> found.offset());
    }
  }

  private void askCoordinators() {
    List<String> names = DamageData.COORDINATED;
    var groups =
        admin.listConsumerGroupOffsets(
            names.stream().collect(toMap(name -> name, _ -> new ListConsumerGroupOffsetsSpec())));
    var transactions = admin.describeTransactions(names);
    for (int i = 0; i < names.size(); i++) {
      expect(
          Topic.GROUP_METADATA_TOPIC_NAME + "-" + i + ": the group's position",
          groups.partitionsToOffsetAndMetadata(names.get(i)),
          offsets -> {
            Map<Integer, Long> sorted = new TreeMap<>();
            offsets.forEach((partition, at) -> sorted.put(partition.partition(), at.offset()));
            return sorted;
          });
      expect(
          Topic.TRANSACTION_STATE_TOPIC_NAME + "-" + i + ": the producer",
          transactions.description(names.get(i)),
          state -> state.producerId() + " in epoch " + state.producerEpoch());
    }
  }

  private void askRegistry(int node) {
    expect(
        DamageData.SCHEMAS + "-0: the list of schemas at node " + node,
        http.sendAsync(
                data.request(node, "/schemas").timeout(REQUEST_TIMEOUT).build(),
                HttpResponse.BodyHandlers.ofString())
            .thenCompose(response ->
                response.statusCode() >= 500
                    ? CompletableFuture.failedFuture(new IllegalStateException(response.body()))
                    : CompletableFuture.completedFuture(response.body())));
  }

  private <T> void expect(String request, KafkaFuture<T> response, Function<T, Object> answer) {
    expect(
        request,
        response
            .toCompletionStage()
            .thenApply(answer)
            .thenApply(String::valueOf)
            .toCompletableFuture());
  }

  private void expect(String request, CompletableFuture<String> answer) {
    if (!answers.containsKey(request)) {
      unanswered.add(request);
    }
    pending.put(request, answer);
  }

  /** Returns the requests and partitions that have not been served completely. */
  List<String> missing() {
    List<String> missing = new ArrayList<>();
    unread.forEach((partition, records) -> {
      if (!records.isEmpty()) {
        missing.add(partition + ": the records from offset " + records.firstKey());
      }
    });
    missing.addAll(unanswered);
    return missing;
  }

  /** Returns the percentage of the requests and partitions that have been served completely. */
  int percentServed() {
    int all = unread.size() + answers.size() + unanswered.size();
    return 100 * (all - missing().size()) / all;
  }

  Map<String, String> answers() {
    return answers;
  }

  Set<String> wrongAnswers() {
    return wrong;
  }

  @Override
  public void close() {
    consumer.close(CloseOptions.timeout(Duration.ZERO));
    admin.close(Duration.ZERO);
    http.shutdownNow();
  }
}
