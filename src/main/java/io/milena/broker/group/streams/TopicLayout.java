package io.milena.broker.group.streams;

import io.milena.broker.group.heartbeat.TopicsHash;
import io.milena.broker.group.streams.Topology.InternalTopic;
import io.milena.broker.group.streams.Topology.Subtopology;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.requests.StreamsGroupHeartbeatResponse.Status;
import org.jspecify.annotations.Nullable;

/**
 * A topology applied to the cluster's topics: the number of partitions that each internal topic
 * needs, and the resulting tasks. The numbers are those that Kafka Streams computes with the
 * classic protocol, so that an application keeps its topics when it migrates. Instances are
 * immutable.
 */
final class TopicLayout {

  /** The reason why the tasks cannot run. */
  record Problem(Status status, String detail) {}

  private static final int NAMES_IN_DETAIL_MAX = 10;

  private final Topology topology;

  /** The actual partition counts of source topics, and the required ones of internal topics. */
  private final Map<String, Integer> counts = new HashMap<>();

  private final Map<String, Integer> actualCounts = new HashMap<>();
  private final Map<Uuid, Integer> inputCounts = new TreeMap<>();
  private final Map<String, Subtopology> subtopologies = new HashMap<>();
  private final Map<String, String> subtopologyIdsByInput = new HashMap<>();
  private final Map<String, Integer> taskCounts = new HashMap<>();
  private final Map<String, InternalTopic> missing = new LinkedHashMap<>();
  private final @Nullable Problem problem;
  private final long hash;

  TopicLayout(Topology topology, MetadataImage metadata) {
    this.topology = topology;
    for (Subtopology subtopology : topology.subtopologies()) {
      subtopologies.put(subtopology.id(), subtopology);
      subtopology.inputs().forEach(topic -> subtopologyIdsByInput.put(topic, subtopology.id()));
    }
    SortedMap<Uuid, Integer> countsById = new TreeMap<>();
    for (String name : topology.topics()) {
      TopicImage topic = metadata.topic(name);
      if (topic != null) {
        actualCounts.put(name, topic.partitions().size());
        countsById.put(topic.id(), topic.partitions().size());
        if (isInput(name)) {
          inputCounts.put(topic.id(), topic.partitions().size());
        }
      }
    }
    hash = TopicsHash.of(countsById);
    problem = resolve();
    if (problem == null) {
      subtopologies.forEach((id, it) -> taskCounts.put(id, maxCount(it.inputs(), counts)));
    }
  }

  private @Nullable Problem resolve() {
    List<String> sources = subtopologies().flatMap(it -> it.sourceTopics().stream()).toList();
    List<String> absent = sources.stream().filter(it -> !actualCounts.containsKey(it)).toList();
    if (!absent.isEmpty()) {
      return new Problem(
          Status.MISSING_SOURCE_TOPICS, "Source topics %s are missing.".formatted(list(absent)));
    }
    sources.forEach(name -> counts.put(name, actualCounts.getOrDefault(name, 0)));
    deriveRepartitionCounts(topology, counts);
    for (Subtopology subtopology : topology.subtopologies()) {
      for (Set<String> group : subtopology.copartitionGroups()) {
        if (!copartition(subtopology, group)) {
          return new Problem(
              Status.INCORRECTLY_PARTITIONED_TOPICS,
              "The topics %s are joined, so they must have the same number of partitions."
                  .formatted(
                      list(group.stream().map(it -> it + " (" + counts.get(it) + ")").toList())));
        }
      }
    }
    return checkInternalTopics(new HashSet<>(sources));
  }

  /**
   * Gives each repartition topic without a fixed size as many partitions as the largest input of
   * the subtopologies that write to it.
   *
   * @param counts the partition counts of the source topics, to which the results are added
   * @return the topics whose size cannot be derived
   */
  static Set<String> deriveRepartitionCounts(Topology topology, Map<String, Integer> counts) {
    Set<String> unknown = new HashSet<>();
    for (Subtopology subtopology : topology.subtopologies()) {
      for (InternalTopic topic : subtopology.repartitionSources()) {
        if (topic.partitions() > 0) {
          counts.put(topic.name(), topic.partitions());
        } else {
          unknown.add(topic.name());
        }
      }
    }
    Map<String, Integer> derived;
    do {
      derived = new HashMap<>();
      for (Subtopology writer : topology.subtopologies()) {
        int count = maxCount(writer.inputs(), counts);
        for (String sink : writer.repartitionSinks()) {
          if (count > 0 && unknown.contains(sink)) {
            derived.merge(sink, count, Math::max);
            counts.merge(sink, count, Math::max);
          }
        }
      }
    } while (unknown.removeAll(derived.keySet()));
    return unknown;
  }

  private static int maxCount(Collection<String> topics, Map<String, Integer> counts) {
    return topics.stream().mapToInt(topic -> counts.getOrDefault(topic, 0)).max().orElse(0);
  }

  /** Adapts the derived sizes in a copartition group, and returns false if fixed ones differ. */
  private boolean copartition(Subtopology subtopology, Set<String> group) {
    Set<String> fixed = new HashSet<>(group);
    subtopology.repartitionSources().stream()
        .filter(topic -> topic.partitions() == 0)
        .forEach(topic -> fixed.remove(topic.name()));
    if (fixed.stream().map(counts::get).distinct().count() > 1) {
      return false;
    }
    int count = maxCount(fixed.isEmpty() ? group : fixed, counts);
    group.forEach(topic -> counts.put(topic, count));
    return true;
  }

  private @Nullable Problem checkInternalTopics(Set<String> sources) {
    List<InternalTopic> internal = new ArrayList<>();
    for (Subtopology subtopology : topology.subtopologies()) {
      internal.addAll(subtopology.repartitionSources());
      for (InternalTopic changelog : subtopology.changelogs()) {
        // An optimized table uses its source topic as its changelog.
        if (!sources.contains(changelog.name())) {
          counts.merge(changelog.name(), maxCount(subtopology.inputs(), counts), Math::max);
          internal.add(changelog);
        }
      }
    }
    for (InternalTopic topic : internal) {
      int required = partitions(topic.name());
      int actual = actualCounts.getOrDefault(topic.name(), required);
      if (actual != required) {
        return new Problem(
            Status.INCORRECTLY_PARTITIONED_TOPICS,
            ("The internal topic %s has %d partitions, but the topology requires %d. Reset the"
                    + " application, so that the topic is created again.")
                .formatted(topic.name(), actual, required));
      }
    }
    internal.stream()
        .filter(topic -> !actualCounts.containsKey(topic.name()))
        .forEach(topic -> missing.putIfAbsent(topic.name(), topic));
    return missing.isEmpty()
        ? null
        : new Problem(
            Status.MISSING_INTERNAL_TOPICS,
            "Internal topics are missing: " + list(missing.keySet()));
  }

  private static String list(Collection<String> names) {
    String first =
        names.stream().sorted().limit(NAMES_IN_DETAIL_MAX).collect(Collectors.joining(", "));
    int more = names.size() - NAMES_IN_DETAIL_MAX;
    return more > 0 ? first + " and " + more + " more" : first;
  }

  private Stream<Subtopology> subtopologies() {
    return topology.subtopologies().stream();
  }

  Topology topology() {
    return topology;
  }

  /** Returns the reason why the tasks cannot run, or null if they can. */
  @Nullable Problem problem() {
    return problem;
  }

  /** Returns a hash of the IDs and sizes of the topology's existing topics. */
  long hash() {
    return hash;
  }

  /** Returns the number of partitions that a topic needs, or 0 if it cannot be derived yet. */
  int partitions(String topic) {
    return counts.getOrDefault(topic, 0);
  }

  /** Returns the internal topics to create, which is none until all other problems are solved. */
  List<InternalTopic> missingTopics() {
    return List.copyOf(missing.values());
  }

  /** Returns the number of partitions of each existing topic that tasks read, by topic ID. */
  Map<Uuid, Integer> inputCounts() {
    return inputCounts;
  }

  boolean isInput(String topic) {
    return subtopologyIdsByInput.containsKey(topic);
  }

  /** Returns the active tasks by subtopology and partition, which is none if there is a problem. */
  List<Task> tasks() {
    return subtopologies()
        .flatMap(it ->
            IntStream.range(0, taskCounts.getOrDefault(it.id(), 0))
                .mapToObj(partition -> Task.active(it.id(), partition)))
        .toList();
  }

  /** Returns whether {@link #tasks} has this task in any role. */
  boolean contains(Task task) {
    return task.partition() >= 0
        && task.partition() < taskCounts.getOrDefault(task.subtopologyId(), 0);
  }

  boolean isStateful(Task task) {
    Subtopology subtopology = subtopologies.get(task.subtopologyId());
    return subtopology != null && subtopology.isStateful();
  }

  /** Returns the task that reads a partition. If there is none, no member can hold the result. */
  Task readerOf(String topic, int partition) {
    String id = subtopologyIdsByInput.get(topic);
    return id == null ? Task.active("", -1) : Task.active(id, partition);
  }

  /** Returns the existing partitions that a task reads. */
  Stream<TopicPartition> inputsOf(Task task) {
    return Stream.ofNullable(subtopologies.get(task.subtopologyId()))
        .flatMap(subtopology -> subtopology.inputs().stream())
        .filter(topic -> task.partition() < actualCounts.getOrDefault(topic, 0))
        .map(topic -> new TopicPartition(topic, task.partition()));
  }
}
