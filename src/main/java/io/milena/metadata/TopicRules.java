package io.milena.metadata;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.MorePartitions;
import io.milena.metadata.command.MetadataCommand.NewTopic;
import io.milena.metadata.command.MetadataCommand.TopicReference;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.config.ConfigDefinitions;
import io.milena.metadata.config.CordonedDirs;
import io.milena.metadata.config.DeadLetterTopics;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.config.TierConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.Mirror;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.metadata.placement.LoadBalance;
import io.milena.metadata.placement.Placement;
import io.milena.metadata.placement.ReplicaCapacity;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;

/** Creates and deletes topics and adds partitions, using Kafka's error codes and messages. */
final class TopicRules {

  /**
   * The maximum number of partitions that one command may create, as in Kafka. A command's records
   * form one log entry, so this limits the entry to tens of kilobytes.
   */
  static final int NEW_PARTITIONS_MAX = 10_000;

  /**
   * The maximum number of topics whose names have the same hash code. Nodes and clients keep topics
   * and partitions in many hash tables, which search such keys linearly. Protected topics are
   * exempt, so that no tenant can prevent their creation.
   */
  private static final int EQUAL_HASHES_MAX = 32;

  private TopicRules() {}

  static Decision<MetadataReply.TopicsCreated> create(
      MetadataImage image, MetadataCommand.CreateTopics command, DecisionContext context) {
    Creation creation = new Creation(new Draft(image), context);
    Set<String> twice = repeated(command.topics(), NewTopic::name);
    List<MetadataReply.TopicCreated> results = new ArrayList<>();
    for (NewTopic topic : command.topics()) {
      try {
        if (twice.contains(topic.name())) {
          throw duplicateName();
        }
        if (image.tier().state().isRestoring()) {
          throw new Rejection(
              Errors.LEADER_NOT_AVAILABLE,
              "The cluster is being restored: 'bin/milena tier' shows the progress.");
        }
        MetadataReply.TopicCreated created =
            creation.create(DeadLetterRules.complete(creation.draft.image(), topic));
        results.add(command.validateOnly() ? withoutId(created) : created);
      } catch (Rejection e) {
        results.add(
            new MetadataReply.TopicCreated(
                topic.name(), e.error(), e.reason(), Optional.empty(), -1, -1));
      }
    }
    Draft outcome = command.validateOnly() ? new Draft(image) : creation.draft;
    return outcome.decided(new MetadataReply.TopicsCreated(results));
  }

  static Decision<MetadataReply.ItemResults<String>> createPartitions(
      MetadataImage image, MetadataCommand.CreatePartitions command, DecisionContext context) {
    Creation creation = new Creation(new Draft(image), context);
    Set<String> twice = repeated(command.topics(), MorePartitions::topic);
    List<MetadataReply.ItemResult<String>> results = new ArrayList<>();
    for (MorePartitions more : command.topics()) {
      try {
        if (twice.contains(more.topic())) {
          throw duplicateName();
        }
        Mirror mirror = image.topics().mirror(more.topic());
        if (mirror != null && !mirror.state().acceptsWrites()) {
          throw new Rejection(Errors.POLICY_VIOLATION, mirror.whyReadOnly(more.topic()));
        }
        ProtectedTopics.check(image, context, more.topic(), "adding partitions");
        creation.addPartitions(more);
        results.add(new MetadataReply.ItemResult<>(more.topic(), Errors.NONE, ""));
      } catch (Rejection e) {
        results.add(new MetadataReply.ItemResult<>(more.topic(), e.error(), e.reason()));
      }
    }
    Draft outcome = command.validateOnly() ? new Draft(image) : creation.draft;
    return outcome.decided(new MetadataReply.ItemResults<>(results));
  }

  static Decision<MetadataReply.TopicsDeleted> delete(
      MetadataImage image, MetadataCommand.DeleteTopics command, DecisionContext context) {
    Draft draft = new Draft(image);
    boolean enabled =
        Boolean.parseBoolean(
            EffectiveConfigs.effectiveNodeConfig(image, context.nodeConfig())
                .get("delete.topic.enable"));
    Set<TopicReference> twice = repeated(command.topics(), Function.identity());
    List<MetadataReply.TopicDeleted> results = new ArrayList<>();
    for (TopicReference reference : command.topics()) {
      try {
        if (!enabled) {
          throw new Rejection(Errors.TOPIC_DELETION_DISABLED, "delete.topic.enable is false.");
        }
        if (twice.contains(reference)) {
          throw new Rejection(
              Errors.INVALID_REQUEST,
              reference.id().isPresent() ? "Duplicate topic id." : "Duplicate topic name.");
        }
        TopicImage topic = find(image, reference);
        if (draft.image().topic(topic.id()) == null) {
          throw new Rejection(
              Errors.INVALID_REQUEST,
              "The topic "
                  + topic.name()
                  + " ("
                  + topic.id()
                  + ") was already named in the request.");
        }
        if (!LinkRules.isDispensable(image, topic.name())) {
          ProtectedTopics.check(image, context, topic.name(), "deleting it");
        }
        draft.add(new MetadataRecord.TopicDeleted(topic.id()));
        results.add(
            new MetadataReply.TopicDeleted(
                Optional.of(topic.name()), Optional.of(topic.id()), Errors.NONE, ""));
      } catch (Rejection e) {
        results.add(
            new MetadataReply.TopicDeleted(
                reference.name(), reference.id(), e.error(), e.reason()));
      }
    }
    results.stream()
        .filter(result -> result.error() == Errors.NONE)
        .forEach(result -> DeadLetterRules.onTopicDeleted(draft, result.name().orElseThrow()));
    if (results.stream().anyMatch(result -> result.error() == Errors.NONE)) {
      ReplicaSets.removeEmpty(draft);
    }
    return draft.decided(new MetadataReply.TopicsDeleted(results));
  }

  /**
   * Creates a topic with an unused ID, without the limit on new partitions.
   *
   * @throws Rejection if the topic cannot be created; the draft must then be discarded
   */
  static void restore(Draft draft, NewTopic topic, Uuid id, DecisionContext context) {
    DecisionContext withId =
        new DecisionContext(context.nodeConfig(), () -> id, context.loadBySet());
    int count = Math.min(topic.partitionCount(), NEW_PARTITIONS_MAX);
    var _ =
        new Creation(draft, withId)
            .create(
                new NewTopic(
                    topic.name(),
                    count,
                    topic.replicationFactor(),
                    Map.of(),
                    topic.configs(),
                    topic.internal()));
    while (count < topic.partitionCount()) {
      count = Math.min(topic.partitionCount(), count + NEW_PARTITIONS_MAX);
      new Creation(draft, context)
          .addPartitions(new MorePartitions(topic.name(), count, List.of()));
    }
    GrowingTopics.startIfOnAllBrokers(draft, topic.name(), context.nodeConfig());
  }

  /** Creates a mirror topic, which grows to the default replication factor, or adds partitions. */
  static void createOrGrow(Draft draft, NewTopic topic, DecisionContext context) {
    Creation creation = new Creation(draft, context);
    if (draft.image().topic(topic.name()) == null) {
      creation.create(topic);
      GrowingTopics.start(draft, topic.name(), context.nodeConfig());
    } else {
      creation.addPartitions(new MorePartitions(topic.name(), topic.partitionCount(), List.of()));
    }
  }

  private static TopicImage find(MetadataImage image, TopicReference reference) {
    if (reference.name().isPresent() == reference.id().isPresent()) {
      throw new Rejection(
          Errors.INVALID_REQUEST,
          reference.name().isPresent()
              ? "You may not specify both topic name and topic id."
              : "Neither topic name nor id were specified.");
    }
    if (reference.id().isPresent()) {
      Uuid id = reference.id().get();
      TopicImage topic = image.topic(id);
      if (topic == null) {
        throw new Rejection(Errors.UNKNOWN_TOPIC_ID, "No topic has the id " + id + ".");
      }
      return topic;
    }
    String name = reference.name().orElseThrow();
    return existing(image, name, "The topic '" + name + "' does not exist.");
  }

  private static TopicImage existing(MetadataImage image, String name, String ifAbsent) {
    TopicImage topic = image.topic(name);
    if (topic == null) {
      throw new Rejection(Errors.UNKNOWN_TOPIC_OR_PARTITION, ifAbsent);
    }
    return topic;
  }

  private static Rejection duplicateName() {
    return new Rejection(Errors.INVALID_REQUEST, "Duplicate topic name.");
  }

  private static <T, K extends Comparable<K>> Set<K> repeated(List<T> items, Function<T, K> key) {
    Set<K> seen = new HashSet<>();
    Set<K> repeated = new HashSet<>();
    for (T item : items) {
      K each = key.apply(item);
      if (!seen.add(each)) {
        repeated.add(each);
      }
    }
    return repeated;
  }

  private static MetadataReply.TopicCreated withoutId(MetadataReply.TopicCreated created) {
    return new MetadataReply.TopicCreated(
        created.name(),
        created.error(),
        created.message(),
        Optional.empty(),
        created.partitionCount(),
        created.replicationFactor());
  }

  /**
   * The state of one command's topic and partition creations, which share the limit on new
   * partitions.
   */
  private static final class Creation {
    private final Draft draft;
    private final DecisionContext context;
    private final Placement placement;
    private final ReplicaCapacity capacity;
    private final Map<String, String> nodeConfig;
    private final TopicNameCollisions similarNames = new TopicNameCollisions();
    private final ReplicaSets replicaSets;
    private final int oldPartitions;
    private int newPartitions;

    Creation(Draft draft, DecisionContext context) {
      this.draft = draft;
      this.context = context;
      this.placement = new Placement(CordonedDirs.uncordonedNodes(draft.image()));
      this.replicaSets = new ReplicaSets(draft, context.nodeConfig());
      this.oldPartitions =
          draft.image().topics().partitionsBySet().values().stream().reduce(0, Integer::sum);
      this.capacity = new ReplicaCapacity(draft.image());
      this.nodeConfig = EffectiveConfigs.effectiveNodeConfig(draft.image(), context.nodeConfig());
    }

    MetadataReply.TopicCreated create(NewTopic topic) {
      checkName(topic.name());
      try {
        ConfigDefinitions.validateTopic(topic.configs());
        // A restore reproduces the settings of the original, even if they contradict each other.
        if (!draft.image().tier().state().isRestoring()) {
          TierConfigs.validate(draft.image(), context.nodeConfig(), topic.name(), topic.configs());
        }
      } catch (ConfigException e) {
        throw new Rejection(Errors.INVALID_CONFIG, String.valueOf(e.getMessage()));
      }
      List<List<Integer>> lists = topic.assignments().isEmpty() ? automatic(topic) : manual(topic);
      admit(lists.size());
      if (!topic.internal()) { // Internal topics are few and essential.
        Assignments.requireCapacity(capacity, lists);
      }
      Map<String, String> setConfigs = new HashMap<>(topic.configs());
      if (GrowingTopics.hasInterimMinIsr(
          draft.image(), context.nodeConfig(), topic.name(), topic.configs())) {
        setConfigs.put(ReplicaSetImage.INTERIM_MIN_ISR, "1");
      }
      List<Integer> sets = setsOf(lists, setConfigs);
      Uuid id = newId();
      boolean internal =
          topic.internal()
              || Topic.isInternal(topic.name())
              || DeadLetterTopics.isAutomatic(topic.name());
      draft.add(new MetadataRecord.TopicCreated(topic.name(), id, internal, sets));
      similarNames.add(topic.name());
      BalanceRules.markManual(draft, id, 0, topic.assignments().size());
      if (topic.replicationFactor() == -1 && topic.assignments().isEmpty()) {
        GrowingTopics.start(draft, topic.name(), context.nodeConfig());
      }
      if (!topic.configs().isEmpty()) {
        Map<String, Optional<String>> overrides = new HashMap<>();
        topic.configs().forEach((name, value) -> overrides.put(name, Optional.of(value)));
        draft.add(
            new MetadataRecord.ConfigsChanged(
                MetadataReplay.topicResource(topic.name()), overrides));
      }
      return new MetadataReply.TopicCreated(
          topic.name(), Errors.NONE, "", Optional.of(id), lists.size(), lists.getFirst().size());
    }

    void addPartitions(MorePartitions more) {
      TopicImage topic =
          existing(draft.image(), more.topic(), Errors.UNKNOWN_TOPIC_OR_PARTITION.message());
      int count = topic.partitions().size();
      if (more.totalCount() == count) {
        throw new Rejection(
            Errors.INVALID_PARTITIONS, "Topic already has " + count + " partition(s).");
      }
      if (more.totalCount() < count) {
        throw new Rejection(
            Errors.INVALID_PARTITIONS,
            "The topic "
                + more.topic()
                + " currently has "
                + count
                + " partition(s); "
                + more.totalCount()
                + " would not be an increase.");
      }
      int added = more.totalCount() - count;
      ReplicaSetImage first = draft.image().replicaSetOf(topic.partitions().getFirst());
      ReplicaSetImage last = draft.image().replicaSetOf(topic.partitions().getLast());
      int replicationFactor = first.targetReplicas().size();
      List<List<Integer>> lists;
      if (more.assignments().isEmpty()) {
        admit(added);
        if (draft.image().balance().growingTopics().contains(topic.id())) {
          replicationFactor = Math.max(replicationFactor, reachableDefault());
        }
        lists = place(placement.after(last.replicas().getFirst()), added, replicationFactor);
      } else {
        lists = more.assignments();
        if (lists.size() != added) {
          throw new Rejection(
              Errors.INVALID_REPLICA_ASSIGNMENT,
              "Attempted to add "
                  + added
                  + " additional partition(s), but only "
                  + lists.size()
                  + " assignment(s) were specified.");
        }
        admit(added);
        Assignments.check(draft.image(), lists, count, replicationFactor);
      }
      Assignments.requireCapacity(capacity, lists);
      Map<String, String> overrides =
          draft.image().overrides(MetadataReplay.topicResource(topic.name()));
      draft.add(new MetadataRecord.PartitionsAdded(topic.id(), setsOf(lists, overrides)));
      BalanceRules.markManual(draft, topic.id(), count, more.assignments().size());
    }

    private void checkName(String name) {
      try {
        Topic.validate(name);
      } catch (InvalidTopicException e) {
        throw new Rejection(Errors.INVALID_TOPIC_EXCEPTION, String.valueOf(e.getMessage()));
      }
      if (name.equals(Topic.CLUSTER_METADATA_TOPIC_NAME)) {
        throw new Rejection(
            Errors.INVALID_REQUEST, "Creation of internal topic " + name + " is prohibited.");
      }
      if (draft.image().topic(name) != null) {
        throw new Rejection(Errors.TOPIC_ALREADY_EXISTS, "Topic '" + name + "' already exists.");
      }
      if (draft.image().topics().namesByHash().getOrDefault(name.hashCode(), 0) >= EQUAL_HASHES_MAX
          && ProtectedTopics.contents(name).isEmpty()) {
        throw new Rejection(
            Errors.INVALID_TOPIC_EXCEPTION,
            "The name '"
                + name
                + "' has the same hash code as "
                + EQUAL_HASHES_MAX
                + " other topics. Choose another name.");
      }
      String other = similarNames.find(name, draft.image().topicsByName());
      if (other != null) {
        throw new Rejection(
            Errors.INVALID_TOPIC_EXCEPTION,
            "Topic '" + name + "' collides with existing topic: " + other);
      }
    }

    private List<List<Integer>> manual(NewTopic topic) {
      if (topic.partitionCount() != -1) {
        throw new Rejection(
            Errors.INVALID_REQUEST,
            "A manual partition assignment was specified, but numPartitions was not set to -1.");
      }
      if (topic.replicationFactor() != -1) {
        throw new Rejection(
            Errors.INVALID_REQUEST,
            "A manual partition assignment was specified, but replication factor was not set to"
                + " -1.");
      }
      return Assignments.ofNewTopic(draft.image(), topic.assignments());
    }

    private List<List<Integer>> automatic(NewTopic topic) {
      if (topic.replicationFactor() == 0 || topic.replicationFactor() < -1) {
        throw new Rejection(
            Errors.INVALID_REPLICATION_FACTOR,
            "Replication factor must be larger than 0, or -1 to use the default value.");
      }
      if (topic.partitionCount() == 0 || topic.partitionCount() < -1) {
        throw new Rejection(
            Errors.INVALID_PARTITIONS,
            "Number of partitions was set to an invalid non-positive value.");
      }
      int partitions =
          topic.partitionCount() == -1 ? nodeNumber("num.partitions") : topic.partitionCount();
      int replicationFactor = topic.replicationFactor();
      if (replicationFactor == -1
          && SafeDefaults.followsBrokers(draft.image(), context.nodeConfig())) {
        SafeDefaults.checkDecided(draft.image());
        replicationFactor = reachableDefault();
      } else if (replicationFactor == -1) {
        replicationFactor = nodeNumber("default.replication.factor");
      }
      // Check before the replica lists are built, so that a rejected topic allocates nothing.
      checkLimit(partitions);
      int begin =
          placement.begin(
              draft.image().topicsById().size(),
              partitions,
              LoadBalance.loadByNode(draft.image(), context.loadBySet().get()));
      return place(begin, partitions, replicationFactor);
    }

    /** Returns the default replication factor, limited by the number of brokers. */
    private int reachableDefault() {
      return Math.clamp(
          placement.nodeCount(),
          1,
          SafeDefaults.replicationFactor(draft.image(), context.nodeConfig()));
    }

    /** Assigns replicas, skipping nodes without capacity as long as enough other nodes remain. */
    private List<List<Integer>> place(int start, int partitions, int replicationFactor) {
      Placement tried = placement;
      while (true) {
        List<List<Integer>> lists = place(tried, start, partitions, replicationFactor);
        OptionalInt full = capacity.findFull(lists);
        Placement others = full.isEmpty() ? tried : tried.without(full.getAsInt());
        if (others == tried || others.liveCount() == 0 || others.nodeCount() < replicationFactor) {
          return lists;
        }
        tried = others;
      }
    }

    private List<List<Integer>> place(
        Placement placement, int start, int partitions, int replicationFactor) {
      if (replicationFactor > 1 && draft.image().nodes().size() == 1) {
        throw new Rejection(
            Errors.INVALID_REPLICATION_FACTOR,
            "This cluster has only 1 node, too few for a replication factor of %d. Lower it, or add nodes."
                .formatted(replicationFactor));
      }
      if (replicationFactor > placement.nodeCount()) {
        throw new Rejection(
            Errors.INVALID_REPLICATION_FACTOR,
            "Unable to replicate the partition "
                + replicationFactor
                + " time(s): The target replication factor of "
                + replicationFactor
                + " cannot be reached because only "
                + placement.nodeCount()
                + " broker(s) are registered"
                + (placement.nodeCount() < draft.image().nodes().size()
                    ? " or some brokers have all their log directories cordoned."
                    : "."));
      }
      if (placement.liveCount() == 0) {
        throw new Rejection(
            Errors.INVALID_REPLICATION_FACTOR,
            "Unable to replicate the partition "
                + replicationFactor
                + " time(s): All brokers are currently fenced, or have all their log directories"
                + " cordoned.");
      }
      int first = placement.withNextFollowers(start, oldPartitions + newPartitions);
      List<List<Integer>> lists = new ArrayList<>(partitions);
      for (int i = 0; i < partitions; i++) {
        lists.add(placement.replicas(first + i, replicationFactor));
      }
      return lists;
    }

    private int nodeNumber(String name) {
      String value = nodeConfig.get(name);
      if (value == null) {
        throw new IllegalStateException("Node config " + name + " has no default");
      }
      return Integer.parseInt(value.trim());
    }

    private void admit(int partitions) {
      checkLimit(partitions);
      newPartitions += partitions;
    }

    private void checkLimit(int partitions) {
      if (partitions > NEW_PARTITIONS_MAX - newPartitions) {
        throw new Rejection(
            Errors.POLICY_VIOLATION, "Excessively large number of partitions per request.");
      }
    }

    private List<Integer> setsOf(List<List<Integer>> lists, Map<String, String> overrides) {
      return lists.stream().map(replicas -> replicaSets.idOf(replicas, overrides)).toList();
    }

    private Uuid newId() {
      Uuid id;
      do {
        id = context.topicIds().get();
      } while (draft.image().topic(id) != null || Uuid.RESERVED.contains(id));
      return id;
    }
  }
}
