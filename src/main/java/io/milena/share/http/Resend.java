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
import io.milena.metadata.config.GroupConfigDefinitions;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import io.milena.share.Letter;
import io.milena.share.Redriver;
import io.milena.share.ResendState;
import io.milena.share.ShareDeadLetter;
import io.milena.storage.batch.LogRecord;
import io.milena.storage.batch.OversizedRecordException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * A request to produce records again with the same keys, values and headers, but the current
 * timestamp, or to report whether that has happened. The records of a partition are sent in offset
 * order, and a record that is listed twice is sent once. {@link Redriver} sends dead letters back.
 */
final class Resend {

  /** The number of bytes to buffer before producing. */
  private static final int PORTION_BYTES = 4 * 1024 * 1024;

  /** The purpose of a request. */
  enum Mode {
    TO_SAME,
    TO_ORIGIN,
    STATUS
  }

  private final TopicImage topic;
  private final Client client;
  private final MetadataImage image;
  private final RecordProducer producer;
  private final RedrivePartitions redrivePartitions;
  private final Clock clock;
  private final Mode mode;
  private final Redriver.Options options;
  private final ObjectNode response = Responses.object();

  /** The response entries of records that have not been read yet, by partition and offset. */
  private final Map<Integer, NavigableMap<Long, ObjectNode>> unread = new HashMap<>();

  /** The records that were read but not yet produced to their own partitions. */
  private final List<Pending<NewRecord>> copies = new ArrayList<>();

  /** The dead letters that were read but not yet handled. */
  private final List<Pending<Letter>> letters = new ArrayList<>();

  private long portionBytes;

  private record Pending<T>(T item, ObjectNode outcome) {}

  /** Returns the mode that the field {@code to} of a body requests. */
  static Mode modeOf(JsonNode body) {
    return switch (body.path("to").asText()) {
      case "origin" -> Mode.TO_ORIGIN;
      case "same" -> Mode.TO_SAME;
      default -> throw HttpFailure.badRequest("to must be origin (for dead letters) or same");
    };
  }

  /**
   * Parses a request.
   *
   * @param topic the source topic, which the client must be allowed to read
   * @param producer produces as the client's principal
   * @throws HttpFailure 400 if the body is invalid, 413 if it lists too many records
   */
  Resend(
      TopicImage topic,
      Mode mode,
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
    this.mode = mode;
    this.options =
        new Redriver.Options(
            body.path("dry_run").asBoolean(),
            body.path("send_outdated").asBoolean(),
            body.path("send_unconfirmed").asBoolean());
    if (mode == Mode.TO_SAME) {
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
    DeadLetter origin = DeadLetter.of(record.headers()).orElse(null);
    if (origin != null && origin.cause() != null && mode != Mode.STATUS) {
      outcome.put("cause", origin.cause());
    }
    SimpleRecord copy = RedrivePartitions.copy(record);
    if (mode == Mode.TO_SAME) {
      NewRecord same =
          new NewRecord(from.partition(), null, copy.key(), copy.value(), List.of(copy.headers()));
      copies.add(new Pending<>(same, outcome));
    } else {
      try {
        letters.add(new Pending<>(letterOf(from, record.offset(), copy, origin), outcome));
      } catch (ApiException unusable) {
        outcome.put("error", unusable.getMessage());
      }
    }
    portionBytes += LogRecord.heapBytes(record);
    if (portionBytes >= PORTION_BYTES) {
      send();
    }
  }

  /** Returns a record as a letter, or throws an {@link ApiException} if it cannot be sent back. */
  private Letter letterOf(
      TopicPartition from, long offset, SimpleRecord record, @Nullable DeadLetter origin) {
    Optional<ShareDeadLetter> job = ShareDeadLetter.of(record);
    if (redrivePartitions.isDeadLetterTopic(topic.name())) {
      // The headers of another framework or group would bypass the checks of a redrive.
      ShareDeadLetter own =
          job.filter(each ->
                  redrivePartitions.isDeadLetterTopicOf(
                      each.group(), each.source().topic(), topic.name()))
              .orElseThrow(() ->
                  new ApiException(
                      "it is not a dead letter of a share group whose %s is %s"
                          .formatted(GroupConfigDefinitions.DLQ_TOPIC, topic.name())));
      var _ = sourceTopic(own.source().topic());
      return Letter.of(from, offset, own);
    }
    if (origin == null) {
      throw new ApiException(
          "its headers do not specify its source; Kafka Connect adds them with"
              + " errors.deadletterqueue.context.headers.enable=true");
    }
    int count = sourceTopic(origin.topic()).map(each -> each.partitions().size()).orElse(0);
    if (job.isPresent() && job.get().source().topic().equals(origin.topic())) {
      return Letter.of(from, offset, job.get());
    }
    if (count == 0) {
      throw new ApiException("its source topic " + origin.topic() + " does not exist: create it");
    }
    byte[] key = Utils.toNullableArray(record.key());
    int byKey = key == null ? 0 : Utils.toPositive(Utils.murmur2(key)) % count;
    return Letter.of(
        from, offset, record, origin, Objects.requireNonNullElse(origin.partition(), byKey));
  }

  /** Looks up a source topic, after checking that the client may send letters to it. */
  private Optional<TopicImage> sourceTopic(String name) {
    if (!Topic.isValid(name)) {
      throw new ApiException("invalid source topic name in the dead-letter headers");
    }
    AclOperation needed = mode == Mode.STATUS ? AclOperation.DESCRIBE : AclOperation.WRITE;
    if (!client.allows(needed, ResourceType.TOPIC, name)) {
      throw new ApiException(
          "%s may not %s topic %s"
              .formatted(client.principal(), mode == Mode.STATUS ? "describe" : "write to", name));
    }
    return Optional.ofNullable(image.topic(name));
  }

  private void send() {
    List<Letter> read = letters.stream().map(Pending::item).toList();
    if (mode == Mode.STATUS) {
      Iterator<Optional<ResendState>> states = Redriver.states(read, redrivePartitions).iterator();
      letters.forEach(
          each -> states.next().ifPresent(state -> each.outcome().put("status", state.label())));
    } else if (mode == Mode.TO_ORIGIN) {
      Iterator<Redriver.Outcome> results =
          Redriver.resend(read, redrivePartitions, options, clock.wallClockMs()).iterator();
      letters.forEach(each -> report(each.item(), results.next(), each.outcome()));
    } else if (!copies.isEmpty()) {
      produceCopies();
    }
    letters.clear();
    copies.clear();
    portionBytes = 0;
  }

  private void report(Letter letter, Redriver.Outcome result, ObjectNode outcome) {
    outcome.put("result", result.result().label());
    if (result.error() != null) {
      outcome.put("error", result.error());
      return;
    }
    ObjectNode to = destination(outcome, letter.source().topic(), letter.source().partition());
    if (letter.job() != null) {
      to.put("group", letter.group());
    }
    if (!options.isDryRun()) {
      to.put("offset", result.offset());
    }
  }

  private static ObjectNode destination(
      ObjectNode outcome, String name, @Nullable Integer partition) {
    return outcome.putObject("to").put("topic", name).put("partition", partition);
  }

  private void produceCopies() {
    if (options.isDryRun()) {
      copies.forEach(each -> destination(each.outcome(), topic.name(), each.item().partition()));
      return;
    }
    List<ProduceResult> receipts =
        producer
            .produce(topic, copies.stream().map(Pending::item).toList())
            .toCompletableFuture()
            .join();
    for (int i = 0; i < copies.size(); i++) {
      ProduceResult receipt = receipts.get(i);
      ObjectNode outcome = copies.get(i).outcome();
      if (receipt.error() == Errors.NONE) {
        destination(outcome, topic.name(), receipt.partition()).put("offset", receipt.offset());
      } else {
        outcome.put("error", "writing to topic " + topic.name() + ": " + receipt.message());
      }
    }
  }
}
