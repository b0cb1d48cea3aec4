package io.milena.share.cli;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.broker.operations.GroupAccess;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.StartOffsetConverter;
import io.milena.cli.groups.AdminGroupAccess;
import io.milena.cli.groups.ConfigCommand;
import io.milena.cli.groups.ShareGroups;
import io.milena.common.Ranges;
import io.milena.common.notation.StartOffset;
import io.milena.common.notation.Utf8;
import io.milena.metadata.config.DeadLetterTopics;
import io.milena.metadata.config.GroupConfigDefinitions;
import io.milena.share.Letter;
import io.milena.share.ShareDeadLetter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The options that select dead letters of a share group, and the reader of those letters. */
final class DeadLetterSelection {

  @Parameters(paramLabel = "GROUP", description = "The ID of the share group.")
  private String group = "";

  @Option(
      names = "--letter",
      paramLabel = "P:OFFSET",
      split = ",",
      description =
          "Only the letter at this partition and offset of the dead-letter topic. Repeatable or"
              + " comma-separated.")
  private List<String> ids = List.of();

  @Option(
      names = "--from",
      paramLabel = "OFFSET",
      converter = StartOffsetConverter.class,
      description =
          "Only the letters from this position of the dead-letter topic: "
              + StartOffset.SYNTAX
              + ".")
  private @Nullable StartOffset from;

  @Option(
      names = "--cause",
      paramLabel = "TEXT",
      description = "Only the letters whose cause or message contains this text.")
  private String text = "";

  @Option(
      names = "--dead-letter-topic",
      paramLabel = "TOPIC",
      description = "The topic to read. Default: all dead-letter topics of the group.")
  private String topic = "";

  /** A dead letter, and its record in the dead-letter topic. */
  record Selected(ConsumerRecord<byte[], byte[]> record, ShareDeadLetter letter) {

    /** Returns the value by which {@code --letter} selects this letter. */
    String id() {
      return record.partition() + ":" + record.offset();
    }

    Letter toSend() {
      return Letter.of(
          new TopicPartition(record.topic(), record.partition()), record.offset(), letter);
    }

    String origin() {
      return Utf8.printable(letter.source().topic())
          + "-"
          + letter.source().partition()
          + "@"
          + letter.offset();
    }

    String reason() {
      return Utf8.printable(
          letter.cause().isEmpty() ? letter.message() : letter.cause() + ": " + letter.message());
    }

    ObjectNode json() {
      return Output.object()
          .put("letter", id())
          .put("deadLetterTopic", record.topic())
          .put("timestamp", record.timestamp())
          .put("topic", letter.source().topic())
          .put("partition", letter.source().partition())
          .put("offset", letter.offset())
          .put("cause", letter.cause())
          .put("message", letter.message())
          .put("deliveryCount", letter.deliveryCount());
    }
  }

  String group() {
    return group;
  }

  /** Returns whether any option narrows the selection. */
  boolean isNarrowed() {
    return !ids.isEmpty() || from != null || !text.isEmpty();
  }

  /**
   * Passes the selected letters that exist now to an action, one partition after the other.
   *
   * @return the values of {@code --letter} that matched no letter
   */
  Set<String> forEach(
      Connection connection,
      Admin admin,
      Output output,
      java.util.function.Consumer<Selected> action) {
    GroupAccess access = new AdminGroupAccess(connection, admin, output);
    Map<Integer, NavigableSet<Long>> wanted = wantedOffsets();
    Set<String> missing = new TreeSet<>();
    wanted.forEach(
        (partition, offsets) -> offsets.forEach(offset -> missing.add(partition + ":" + offset)));
    Set<String> named = Set.copyOf(missing);
    List<TopicPartition> partitions = partitions(admin, access);
    List<String> topics = partitions.stream().map(TopicPartition::topic).distinct().toList();
    if (!wanted.isEmpty() && topics.size() > 1) {
      throw CliException.usage(
          "--letter is ambiguous: add --dead-letter-topic with one of "
              + String.join(", ", topics));
    }
    partitions.removeIf(each -> !wanted.isEmpty() && !wanted.containsKey(each.partition()));
    if (partitions.isEmpty()) {
      return missing;
    }
    Map<TopicPartition, Long> ends =
        access.offsets(partitions, ListOffsetsRequest.LATEST_TIMESTAMP);
    Map<TopicPartition, Long> starts = starts(access, partitions, ends);
    try (KafkaConsumer<byte[], byte[]> consumer =
        connection.consumer(SourcePartitions.CONSUMER_SETTINGS)) {
      for (TopicPartition partition : partitions) {
        NavigableSet<Long> offsets = wanted.get(partition.partition());
        long start =
            Math.max(starts.getOrDefault(partition, 0L), offsets == null ? 0 : offsets.first());
        long end =
            Math.min(
                ends.getOrDefault(partition, 0L),
                offsets == null ? Long.MAX_VALUE : offsets.last() + 1);
        Ranges.read(
            consumer,
            partition,
            start,
            end,
            record ->
                ShareDeadLetter.of(SourcePartitions.simple(record))
                    .map(letter -> new Selected(record, letter))
                    .filter(each ->
                        each.letter().group().equals(group)
                            && each.reason().contains(text)
                            && (named.isEmpty() || missing.remove(each.id())))
                    .ifPresent(action));
      }
    } catch (KafkaException e) {
      throw Failures.failed("read the dead letters in " + String.join(", ", topics), e);
    }
    return missing;
  }

  /** Fails if any value of {@code --letter} matched no letter. */
  void requireFound(Set<String> missing) {
    if (!missing.isEmpty()) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          "group '%s' has no matching dead letter at %s"
              .formatted(group, String.join(", ", missing)));
    }
  }

  private Map<Integer, NavigableSet<Long>> wantedOffsets() {
    Map<Integer, NavigableSet<Long>> wanted = new HashMap<>();
    for (String id : ids) {
      if (!id.matches("\\d{1,9}:\\d{1,18}")) {
        throw CliException.usage("--letter: '" + id + "' is not PARTITION:OFFSET, such as 0:17");
      }
      int colon = id.indexOf(':');
      wanted
          .computeIfAbsent(Integer.parseInt(id.substring(0, colon)), _ -> new TreeSet<>())
          .add(Long.parseLong(id.substring(colon + 1)));
    }
    return wanted;
  }

  /**
   * Returns the partitions of the group's dead-letter topics. The automatic ones count even if the
   * group now names another, because they may have earlier letters. Most do not exist.
   */
  private List<TopicPartition> partitions(Admin admin, GroupAccess access) {
    Set<String> names = new TreeSet<>();
    if (topic.isEmpty()) {
      ConfigEntry entry = ConfigCommand.read(admin, group).get(GroupConfigDefinitions.DLQ_TOPIC);
      if (entry != null && GroupConfigDefinitions.namesTopic(Objects.toString(entry.value(), ""))) {
        names.add(entry.value().strip());
      }
      if (names.isEmpty()) {
        var _ = ShareGroups.require(admin, group);
      }
      if (access.shareMembers(group).isPresent()) {
        access
            .startOffsets(group)
            .keySet()
            .forEach(each -> names.add(DeadLetterTopics.of(each.topic())));
      }
      names.removeIf(name -> !Topic.isValid(name));
    } else if (access.partitionCount(topic) == 0) {
      throw new CliException(ExitCode.NOT_FOUND, "there is no topic '" + topic + "'");
    } else {
      names.add(topic);
    }
    List<TopicPartition> partitions = new ArrayList<>();
    for (String name : names) {
      IntStream.range(0, access.partitionCount(name))
          .forEach(each -> partitions.add(new TopicPartition(name, each)));
    }
    return partitions;
  }

  private Map<TopicPartition, Long> starts(
      GroupAccess access, List<TopicPartition> partitions, Map<TopicPartition, Long> ends) {
    Map<TopicPartition, Long> starts =
        access.offsets(partitions, ListOffsetsRequest.EARLIEST_TIMESTAMP);
    Map<TopicPartition, Long> found =
        from instanceof StartOffset.AtTime(long timestampMs)
            ? access.offsets(partitions, timestampMs)
            : Map.of();
    return from == null ? starts : from.resolve(starts, ends, found);
  }
}
