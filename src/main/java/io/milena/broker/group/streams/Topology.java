package io.milena.broker.group.streams;

import io.milena.broker.coordinator.RecordReader;
import io.milena.broker.coordinator.RecordWriter;
import io.milena.broker.group.GroupType;
import io.milena.broker.group.RecordType;
import io.milena.broker.group.RecordValue;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Kafka's StreamsGroupTopology record: the topics that an application reads and maintains.
 *
 * @param epoch the version that the application gives its topology
 */
record Topology(int epoch, List<Subtopology> subtopologies) implements RecordValue {

  static final RecordType TYPE =
      RecordType.single(
          23,
          GroupType.STREAMS,
          (in, _) -> new Topology(in.int32(), in.compactArray(() -> Subtopology.read(in))));

  /** The topology of a group that has no such record. */
  static final Topology NONE = new Topology(-1, List.of());

  /**
   * A repartition or changelog topic, which the coordinator creates.
   *
   * @param partitions the required number of partitions, or 0 if it is derived from other topics
   * @param replicationFactor the replication factor, or at most 0 for the cluster's default
   */
  record InternalTopic(
      String name, int partitions, short replicationFactor, Map<String, String> configs) {

    private void write(RecordWriter out) {
      out.compactString(name).int32(partitions).int16(replicationFactor);
      StreamsRecords.writePairs(out, configs).noTaggedFields();
    }

    private static InternalTopic read(RecordReader in) {
      InternalTopic topic =
          new InternalTopic(
              in.compactString(), in.int32(), in.int16(), StreamsRecords.readPairs(in));
      in.taggedFields();
      return topic;
    }
  }

  /**
   * A part of the topology that runs as one task for each partition of its inputs.
   *
   * @param copartitionGroups the sets of inputs that must have equal numbers of partitions
   */
  record Subtopology(
      String id,
      List<String> sourceTopics,
      List<InternalTopic> changelogs,
      List<String> repartitionSinks,
      List<InternalTopic> repartitionSources,
      List<Set<String>> copartitionGroups) {

    /** Returns the names of the source topics and the repartition topics that the tasks read. */
    List<String> inputs() {
      return Stream.concat(sourceTopics.stream(), names(repartitionSources).stream()).toList();
    }

    boolean isStateful() {
      return !changelogs.isEmpty();
    }

    private void write(RecordWriter out) {
      out.compactString(id)
          .compactArray(sourceTopics, out::compactString)
          .compactArray(List.<String>of(), out::compactString) // Patterns are not supported.
          .compactArray(changelogs, topic -> topic.write(out))
          .compactArray(repartitionSinks, out::compactString)
          .compactArray(repartitionSources, topic -> topic.write(out))
          .compactArray(
              copartitionGroups,
              group ->
                  out.compactArray(indexes(sourceTopics, group), out::int16)
                      .compactArray(List.<Integer>of(), out::int16)
                      .compactArray(indexes(names(repartitionSources), group), out::int16)
                      .noTaggedFields())
          .noTaggedFields();
    }

    private static List<Integer> indexes(List<String> topics, Set<String> group) {
      return IntStream.range(0, topics.size())
          .filter(index -> group.contains(topics.get(index)))
          .boxed()
          .toList();
    }

    private static Subtopology read(RecordReader in) {
      String id = in.compactString();
      List<String> sources = in.compactArray(in::compactString);
      in.compactArray(in::compactString);
      List<InternalTopic> changelogs = in.compactArray(() -> InternalTopic.read(in));
      List<String> sinks = in.compactArray(in::compactString);
      List<InternalTopic> repartitions = in.compactArray(() -> InternalTopic.read(in));
      List<Set<String>> groups =
          in.compactArray(() -> {
            Set<String> group = new HashSet<>(in.compactArray(() -> sources.get(in.int16())));
            in.compactArray(in::int16);
            group.addAll(in.compactArray(() -> repartitions.get(in.int16()).name()));
            in.taggedFields();
            return group;
          });
      in.taggedFields();
      return new Subtopology(id, sources, changelogs, sinks, repartitions, groups);
    }
  }

  static List<String> names(List<InternalTopic> topics) {
    return topics.stream().map(InternalTopic::name).toList();
  }

  /** Returns the distinct names of all topics. */
  List<String> topics() {
    return subtopologies.stream()
        .flatMap(it -> Stream.of(it.inputs(), it.repartitionSinks(), names(it.changelogs())))
        .flatMap(List::stream)
        .distinct()
        .toList();
  }

  @Override
  public void write(RecordWriter out) {
    out.int32(epoch).compactArray(subtopologies, it -> it.write(out)).noTaggedFields();
  }
}
