package io.milena.share.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.common.Clock;
import io.milena.common.notation.DeadLetter;
import io.milena.common.notation.NewRecord;
import io.milena.http.Client;
import io.milena.http.HttpFailure;
import io.milena.http.Responses;
import io.milena.http.produce.ProduceResult;
import io.milena.http.produce.RecordProducer;
import io.milena.http.records.FeedLog;
import io.milena.http.records.RecordEndpoints;
import io.milena.metadata.config.DeadLetterTopics;
import io.milena.metadata.config.GroupConfigDefinitions;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import io.milena.share.Redriver;
import io.milena.share.ShareDeadLetter;
import io.milena.storage.batch.LogRecord;
import io.milena.storage.batch.OversizedRecordException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * A request to produce records again with the same keys, values and headers, but the current
 * timestamp. The records of a partition are sent in offset order, and a record that is listed twice
 * is sent once. The dead letter of a share group is {@linkplain Redriver redriven} to that group.
 */
final class Resend {

  /** The number of bytes to buffer before producing. */
  private static final int PORTION_BYTES = 1024 * 1024;

  private final TopicImage topic;
  private final Client client;
  private final MetadataImage image;
  private final RecordProducer producer;
  private final RedrivePartitions redrivePartitions;
  private final Clock clock;
  private final boolean isToOrigin;
  private final boolean isDryRun;
  private final ObjectNode response = Responses.object();

  /** The response entries of records that have not been read yet, by partition and offset. */
  private final Map<Integer, NavigableMap<Long, ObjectNode>> unread = new HashMap<>();

  /** The records that were read but not yet produced, by target topic. */
  private final Map<String, List<Copy>> portion = new HashMap<>();

  /** The dead letters of share groups that were read but not yet redriven. */
  private final List<Letter> letters = new ArrayList<>();

  private long portionBytes;

  private record Letter(ShareDeadLetter letter, ObjectNode outcome) {}

  private record Copy(TopicImage to, NewRecord record, ObjectNode outcome) {}

  /**
   * Parses a request.
   *
   * @param topic the source topic, which the client must be allowed to read
   * @param producer produces as the client's principal
   * @throws HttpFailure 400 if the body is invalid, 413 if it lists too many records
   */
  Resend(
      TopicImage topic,
      JsonNode body,
      Client client,
      MetadataImage image,
      RecordProducer producer,
      RedrivePartitions redrivePartitions,
      Clock clock) {
    this.topic = topic;
    this.redrivePartitions = redrivePartitions;
    this.clock = clock;
    this.client = client;
    this.image = image;
    this.producer = producer;
    this.isDryRun = body.path("dry_run").asBoolean();
    this.isToOrigin =
        switch (body.path("to").asText()) {
          case "origin" -> true;
          case "same" -> false;
          default -> throw HttpFailure.badRequest("to must be origin (for dead letters) or same");
        };
    if (!isToOrigin) {
      client.require(AclOperation.WRITE, ResourceType.TOPIC, topic.name());
    }
    if (!body.has("records")) {
      throw HttpFailure.badRequest("records is missing: list them by partition and offset");
    }
    if (body.path("records").size() > RecordEndpoints.RECORDS_MAX) {
      throw new HttpFailure(
          413,
          413,
          "the body names more than %d records: send several requests"
              .formatted(RecordEndpoints.RECORDS_MAX));
    }
    ArrayNode outcomes = response.putArray("records");
    body.path("records").forEach(named -> outcomes.add(outcomeOf(named)));
  }

  private ObjectNode outcomeOf(JsonNode named) {
    int partition = named.path("partition").asInt(-1);
    long offset = named.path("offset").asLong(-1);
    if (partition < 0 || offset < 0) {
      throw HttpFailure.badRequest(
          named + " does not identify a record: specify its partition and offset");
    }
    return unread
        .computeIfAbsent(partition, _ -> new TreeMap<>())
        .computeIfAbsent(
            offset, _ -> Responses.object().put("partition", partition).put("offset", offset));
  }

  /** Returns whether the request lists a record of this partition. */
  boolean reads(int partition) {
    return unread.containsKey(partition);
  }

  /**
   * Reads and produces the records, blocking until both are done.
   *
   * @param logs the logs of the partitions that the request {@link #reads}
   * @return the result of each record, in request order
   */
  ObjectNode run(List<FeedLog> logs) {
    for (FeedLog log : logs) {
      NavigableMap<Long, ObjectNode> outcomes =
          Objects.requireNonNull(unread.get(log.feed().partition().partition()));
      try {
        log.readEach(
            new TreeSet<>(outcomes.subMap(log.start(), log.end()).keySet()),
            record ->
                takeIfReadable(
                    log.feed().partition(),
                    record,
                    Objects.requireNonNull(outcomes.remove(record.offset()))));
      } catch (HttpFailure unreadable) {
        // Report the error per record, because others may already have been produced.
        outcomes.values().forEach(outcome -> outcome.put("error", unreadable.getMessage()));
        outcomes.clear();
      }
    }
    send();
    unread.forEach((partition, outcomes) ->
        outcomes.forEach((offset, outcome) ->
            outcome.put(
                "error",
                "%s-%d has no record at offset %d".formatted(topic.name(), partition, offset))));
    return response;
  }

  private void takeIfReadable(TopicPartition from, Record record, ObjectNode outcome) {
    try {
      take(from, record, outcome);
    } catch (OversizedRecordException oversized) {
      outcome.put("error", oversized.getMessage());
    }
  }

  private void take(TopicPartition from, Record record, ObjectNode outcome) {
    DeadLetter letter = DeadLetter.of(record.headers()).orElse(null);
    if (letter != null && letter.cause() != null) {
      outcome.put("cause", letter.cause());
    }
    if (!isToOrigin) {
      add(topic.name(), copy(record, from.partition(), List.of(record.headers())), outcome);
    } else if (redrivePartitions.isDeadLetterTopic(topic.name())) {
      // The headers of another framework or group would bypass the checks of a redrive.
      ShareDeadLetter.of(RedrivePartitions.copy(record))
          .filter(ofGroup ->
              deadLetterTopicOf(ofGroup.group()).equals(topic.name())
                  || DeadLetterTopics.of(ofGroup.source().topic()).equals(topic.name()))
          .ifPresentOrElse(
              ofGroup -> addLetter(ofGroup, record, outcome),
              () ->
                  outcome.put(
                      "error",
                      "it is not a dead letter of a share group whose %s is %s"
                          .formatted(GroupConfigDefinitions.DLQ_TOPIC, topic.name())));
    } else if (letter != null) {
      ShareDeadLetter.of(RedrivePartitions.copy(record))
          .filter(ofGroup -> ofGroup.source().topic().equals(letter.topic()))
          .ifPresentOrElse(
              ofGroup -> addLetter(ofGroup, record, outcome),
              () ->
                  add(letter.topic(), copy(record, letter.partition(), letter.headers()), outcome));
    } else {
      outcome.put(
          "error",
          "its headers do not specify its source; Kafka Connect adds them with"
              + " errors.deadletterqueue.context.headers.enable=true");
    }
  }

  private String deadLetterTopicOf(String group) {
    return image
        .overrides(new ConfigResource(ConfigResource.Type.GROUP, group))
        .getOrDefault(GroupConfigDefinitions.DLQ_TOPIC, "")
        .trim();
  }

  private void addLetter(ShareDeadLetter letter, Record record, ObjectNode outcome) {
    letters.add(new Letter(letter, outcome));
    grow(LogRecord.heapBytes(record));
  }

  /** Copies a record, whose buffers would otherwise retain the whole chunk that was read. */
  private static NewRecord copy(Record record, @Nullable Integer partition, List<Header> headers) {
    return new NewRecord(
        partition,
        null,
        Utils.wrapNullable(Utils.toNullableArray(record.key())),
        Utils.wrapNullable(Utils.toNullableArray(record.value())),
        headers);
  }

  private void add(String name, NewRecord record, ObjectNode outcome) {
    TopicImage to = image.topic(name);
    if (!Topic.isValid(name)) {
      outcome.put("error", "invalid source topic name in the dead-letter headers");
    } else if (!client.allows(AclOperation.WRITE, ResourceType.TOPIC, name)) {
      outcome.put("error", client.principal() + " may not write to topic " + name);
    } else if (to == null) {
      outcome.put("error", "its source topic " + name + " does not exist: create it");
    } else if (record.partition() != null && !to.has(record.partition())) {
      outcome.put(
          "error",
          "its source partition %d does not exist in topic %s".formatted(record.partition(), name));
    } else if (isDryRun) {
      outcome.putObject("to").put("topic", name).put("partition", record.partition());
    } else {
      portion.computeIfAbsent(name, _ -> new ArrayList<>()).add(new Copy(to, record, outcome));
      grow(record.sizeBytes());
    }
  }

  private void grow(long sizeBytes) {
    portionBytes += sizeBytes;
    if (portionBytes >= PORTION_BYTES) {
      send();
    }
  }

  private void redrive() {
    List<Redriver.Outcome> results =
        Redriver.resend(
            letters.stream().map(Letter::letter).toList(),
            redrivePartitions,
            isDryRun,
            clock.wallClockMs());
    for (int i = 0; i < results.size(); i++) {
      ShareDeadLetter letter = letters.get(i).letter();
      ObjectNode outcome = letters.get(i).outcome();
      Redriver.Outcome result = results.get(i);
      if (result.error() != null) {
        outcome.put("error", result.error());
        continue;
      }
      ObjectNode to =
          outcome
              .putObject("to")
              .put("topic", letter.source().topic())
              .put("partition", letter.source().partition())
              .put("group", letter.group());
      if (!isDryRun) {
        to.put("offset", result.offset());
      }
    }
    letters.clear();
  }

  private void send() {
    redrive();
    portion.forEach((name, copies) -> {
      List<ProduceResult> receipts =
          producer
              .produce(copies.getFirst().to(), copies.stream().map(Copy::record).toList())
              .toCompletableFuture()
              .join();
      for (int i = 0; i < copies.size(); i++) {
        ProduceResult receipt = receipts.get(i);
        ObjectNode outcome = copies.get(i).outcome();
        if (receipt.error() == Errors.NONE) {
          outcome
              .putObject("to")
              .put("topic", name)
              .put("partition", receipt.partition())
              .put("offset", receipt.offset());
        } else {
          outcome.put("error", "writing to topic " + name + ": " + receipt.message());
        }
      }
    });
    portion.clear();
    portionBytes = 0;
  }
}
