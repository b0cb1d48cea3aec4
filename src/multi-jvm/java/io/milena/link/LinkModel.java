package io.milena.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.Mirror;
import io.milena.metadata.image.Mirror.State;
import io.milena.metadata.image.security.Acl;
import io.milena.node.Await;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.function.Executable;

/**
 * Applies random actions of operators and applications to two clusters, and tracks what the cluster
 * in which the applications run must contain. It knows nothing about how a link copies that.
 */
final class LinkModel {

  private static final class Topic {
    final NavigableMap<Long, String> records = new TreeMap<>();
    int partitions = 1;
    long start;
    String retentionMs = "900000000";
  }

  /** A group reads one topic. */
  private record Group(String id, String topic) {}

  /** The differences that a command may name, each with the operator's response. */
  final Map<String, Executable> remedies = new TreeMap<>();

  final Set<String> accepted = new TreeSet<>();
  final List<String> history = new ArrayList<>();

  /** The cluster in which the applications run. */
  ModelNode active;

  ModelNode passive;

  private final Random random;
  private final Map<String, Topic> topics = new TreeMap<>();
  private final Map<Group, Optional<OffsetAndMetadata>> offsets = new LinkedHashMap<>();

  /** The offsets that a client has committed in the passive cluster. */
  private final Map<Group, OffsetAndMetadata> strays = new HashMap<>();

  private final Set<Acl> acls = new HashSet<>();

  LinkModel(Random random, ModelNode active, ModelNode passive) throws Exception {
    this.random = random;
    this.active = active;
    this.passive = passive;
    for (String name : List.of("in", "out")) {
      createTopic(name);
    }
  }

  private void createTopic(String name) throws Exception {
    Topic topic = new Topic();
    topics.put(name, topic);
    active.clients.create(name, 1, Map.of("retention.ms", topic.retentionMs));
    produce(name);
    commit(new Group(name + "-a", name));
    commit(new Group(name + "-b", name));
  }

  /**
   * Runs one action. Only a mirror receives new topics, partitions, settings and ACLs
   * automatically.
   */
  void act(boolean isMirrored, boolean willReturn) throws Exception {
    Group group = pick(offsets.keySet());
    String name = group.topic();
    switch (random.nextInt(11)) {
      case 0, 1 -> produce(name);
      case 2, 3, 4 -> commit(group);
      case 5 -> deleteGroup(group);
      case 6 -> deleteRecords(name, isMirrored);
      case 7 -> addTopic("__new" + history.size(), willReturn);
      case 8 -> changeSetting(name, willReturn);
      case 9 -> addPartition(name, willReturn);
      default -> addAcl(name, willReturn);
    }
  }

  private <T> T pick(Collection<T> items) {
    return List.copyOf(items).get(random.nextInt(items.size()));
  }

  void produce(String name) throws Exception {
    history.add("produce to " + name);
    try (var producer = active.clients.producer(Map.of())) {
      for (int i = 0; i < 3; i++) {
        String value = history.size() + "." + i;
        topics
            .get(name)
            .records
            .put(producer.send(new ProducerRecord<>(name, 0, null, value)).get().offset(), value);
      }
    } catch (ExecutionException rejected) {
      Mirror mirror = active.image().topics().mirror(name);
      if ((mirror == null || mirror.state() != State.FINISHING) && !isPromoting(name)) {
        throw rejected;
      }
    }
  }

  private boolean isPromoting(String name) {
    Mirror mirror = passive.image().topics().mirror(name);
    return mirror != null && mirror.state() == State.PROMOTING;
  }

  private long end(String name) throws Exception {
    return active.clients.ends(name).get(new TopicPartition(name, 0));
  }

  private void commit(Group group) throws Exception {
    long offset = random.nextLong(end(group.topic()) + 1);
    history.add("commit " + offset + " for " + group.id());
    active.clients.commit(group.id(), group.topic(), offset);
    offsets.put(group, Optional.of(new OffsetAndMetadata(offset, "note")));
  }

  private void deleteGroup(Group group) throws Exception {
    if (offsets.put(group, Optional.empty()).isPresent()) {
      history.add("delete " + group.id());
      active.clients.admin.deleteConsumerGroups(List.of(group.id())).all().get();
    }
  }

  void deleteRecords(String name, boolean isMirrored) throws Exception {
    Mirror mirror = active.image().topics().mirror(name);
    if (isMirrored) {
      // A mirror stops if it misses records. A new topic may have no mirror yet.
      if (passive.image().topic(name) == null) {
        return;
      }
      TopicPartition first = new TopicPartition(name, 0);
      Await.until(() -> passive.clients.ends(name).get(first) == end(name), "the copy of " + name);
    } else if (mirror != null && mirror.state() == State.FINISHING) {
      return;
    } else {
      mayAccept("records:" + name);
    }
    long offset = Math.max(0, end(name) - random.nextInt(3));
    history.add("delete the records of " + name + " below " + offset);
    active.clients.deleteRecords(name, offset);
    topics.get(name).records.headMap(offset).clear();
    topics.get(name).start = Math.max(offset, topics.get(name).start);
  }

  void mayAccept(String item) {
    remedies.put(item, () -> accepted.add(item));
  }

  private void addTopic(String name, boolean willReturn) throws Exception {
    history.add("create " + name);
    if (willReturn) {
      active.clients.create(name, 1, Map.of());
      remedies.put(
          "topic:" + name, () -> active.clients.admin.deleteTopics(List.of(name)).all().get());
    } else {
      createTopic(name);
    }
  }

  private void changeSetting(String name, boolean willReturn) throws Exception {
    history.add("configure " + name);
    Topic topic = topics.get(name);
    topic.retentionMs = Integer.toString(900_000_000 + history.size());
    active.clients.configure(name, "retention.ms", topic.retentionMs);
    if (willReturn) {
      remedies.put(
          "setting:" + name + ":retention.ms",
          () -> passive.clients.configure(name, "retention.ms", topic.retentionMs));
    }
  }

  private void addPartition(String name, boolean willReturn) throws Exception {
    Mirror mirror = active.image().topics().mirror(name);
    if (mirror == null || mirror.state().acceptsWrites()) {
      history.add("add a partition to " + name);
      Topic topic = topics.get(name);
      active.clients.grow(name, ++topic.partitions);
      if (willReturn) {
        remedies.put("topic:" + name, () -> passive.clients.grow(name, topic.partitions));
      }
    }
  }

  private void addAcl(String name, boolean willReturn) throws Exception {
    history.add("add an ACL to " + name);
    Acl acl =
        new Acl(
            ResourceType.TOPIC,
            name,
            PatternType.LITERAL,
            "User:u" + history.size(),
            "*",
            AclOperation.READ,
            AclPermissionType.ALLOW);
    acls.add(acl);
    active.add(acl);
    if (willReturn) {
      remedies.put("acls:" + acl.principal(), () -> passive.add(acl));
    }
  }

  /** Commits an offset in the wrong cluster. The link must be idle, or it could overwrite that. */
  void commitInPassiveCluster() throws Exception {
    Group group = pick(offsets.keySet());
    OffsetAndMetadata stray =
        new OffsetAndMetadata(random.nextLong(end(group.topic()) + 1), "stray " + history.size());
    history.add("commit " + stray.offset() + " for " + group.id() + " in the passive cluster");
    passive
        .clients
        .admin
        .alterConsumerGroupOffsets(group.id(), Map.of(new TopicPartition(group.topic(), 0), stray))
        .all()
        .get();
    strays.put(group, stray);
    mayAccept("group:" + group.id());
    if (random.nextBoolean()) {
      remedies.put(
          "group:" + group.id(),
          () -> {
            passive.clients.admin.deleteConsumerGroups(List.of(group.id())).all().get();
            strays.remove(group);
          });
    }
  }

  /** Processes all input in the active cluster, whose output is about to be lost. */
  void processIntoLostOutput() throws Exception {
    active.clients.produce("out", "lost");
    for (Group group : offsets.keySet()) {
      if (offsets.get(group).isPresent()) {
        active
            .clients
            .admin
            .alterConsumerGroupOffsets(
                group.id(),
                Map.of(
                    new TopicPartition(group.topic(), 0),
                    new OffsetAndMetadata(
                        end(group.topic()), offsets.get(group).orElseThrow().metadata())))
            .all()
            .get();
        // A copy that is not paused may skip deleted records, where auto.offset.reset could skip
        // more.
        long start = group.topic().equals("out") ? 0 : topics.get(group.topic()).start;
        offsets.put(
            group,
            offsets
                .get(group)
                .map(old -> new OffsetAndMetadata(Math.max(old.offset(), start), old.metadata())));
      }
    }
  }

  /** Lets a failback name the groups that only the former source still has. */
  void expectDeletedGroups() {
    offsets.forEach((group, offset) -> {
      if (offset.isEmpty()) {
        remedies.put(
            "group:" + group.id(),
            () -> passive.clients.admin.deleteConsumerGroups(List.of(group.id())).all().get());
      }
    });
  }

  /**
   * Moves the applications. A group keeps a stray offset only if the operator has accepted that.
   */
  void switchOver() {
    strays.forEach((group, stray) -> {
      assertThat(accepted).contains("group:" + group.id());
      offsets.put(group, Optional.of(stray));
    });
    strays.clear();
    forgetDifferences();
    ModelNode former = active;
    active = passive;
    passive = former;
  }

  void forgetDifferences() {
    remedies.clear();
    accepted.clear();
  }

  /** Checks that a forgotten producer cannot write to the passive cluster. */
  void assertPassiveIsClosed() {
    for (String name : List.of("in", "out")) {
      assertThatThrownBy(() -> passive.clients.produce(name, "forgotten"))
          .cause()
          .isInstanceOfAny(TopicAuthorizationException.class, PolicyViolationException.class);
    }
  }

  void assertMatches(ModelNode side) throws Exception {
    MetadataImage image = side.image();
    assertThat(side.clients.admin.listTopics().names().get()).isEqualTo(topics.keySet());
    assertThat(image.security().acls())
        .containsAll(acls)
        .noneMatch(acl -> acl.name().contains("probe"));
    for (Group group : offsets.keySet()) {
      assertThat(side.clients.offsets(group.id()).get(new TopicPartition(group.topic(), 0)))
          .as(group.id())
          .isEqualTo(
              side == passive && strays.containsKey(group)
                  ? strays.get(group)
                  : offsets.get(group).orElse(null));
    }
    for (var entry : topics.entrySet()) {
      String name = entry.getKey();
      assertThat(image.topic(name).partitions()).as(name).hasSize(entry.getValue().partitions);
      assertThat(image.overrides(new ConfigResource(ConfigResource.Type.TOPIC, name)))
          .containsEntry("retention.ms", entry.getValue().retentionMs);
      assertThat(
              side.clients.records(name).stream()
                  .collect(Collectors.toMap(ConsumerRecord::offset, ConsumerRecord::value)))
          .as(name)
          .isEqualTo(entry.getValue().records);
    }
  }
}
