package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.cli.Commands;
import io.milena.http.HttpClients;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupSubscribedToTopicException;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.UnreleasedInstanceIdException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the consumer group protocol (KIP-848) with the Java client. */
class ConsumerProtocolTest {

  private static final int PARTITIONS = 6;

  @TempDir static Path data;
  private static TestNode node;
  private static Admin admin;

  private final List<Member> members = new ArrayList<>();
  private String name = "";

  @BeforeAll
  static void start() {
    node =
        TestNode.start(
            data,
            Map.of(
                "milena.http", "127.0.0.1:0",
                "group.consumer.assignment.interval.ms", "0",
                "group.consumer.min.heartbeat.interval.ms", "100",
                "group.consumer.heartbeat.interval.ms", "100"));
    admin = node.admin();
  }

  @AfterAll
  static void stop() {
    admin.close();
    node.close();
  }

  @AfterEach
  void closeMembers() {
    List.copyOf(members).forEach(Member::close);
  }

  /** A consumer that checks that no other member owns the partitions that it is assigned. */
  private final class Member implements ConsumerRebalanceListener {
    final KafkaConsumer<String, String> consumer;
    final Set<TopicPartition> owned = new HashSet<>();
    final List<String> values = new ArrayList<>();
    final List<TopicPartition> conflicts = new ArrayList<>();

    Member(String protocol, Map<String, String> extraSettings) {
      Map<String, String> settings = new HashMap<>(extraSettings);
      settings.putAll(
          Map.of(
              "group.id",
              name,
              "group.protocol",
              protocol,
              "enable.auto.commit",
              "false",
              "fetch.max.wait.ms",
              "50"));
      consumer = node.consumer(settings);
      members.add(this);
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
      members.forEach(
          other -> partitions.stream().filter(other.owned::contains).forEach(conflicts::add));
      owned.addAll(partitions);
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
      partitions.forEach(owned::remove);
    }

    /** A cooperative member may still have to poll for the end of a rebalance of a stable group. */
    boolean tryCommit() {
      try {
        consumer.commitSync();
        return true;
      } catch (RebalanceInProgressException _) {
        return false;
      }
    }

    void close() {
      members.remove(this);
      consumer.close();
    }
  }

  private Member join(String protocol, Map<String, String> settings) {
    Member member = new Member(protocol, settings);
    member.consumer.subscribe(List.of(name), member);
    return member;
  }

  private Member join() {
    return join("consumer", Map.of());
  }

  /** Uses the name for the test's group, and creates a topic with one record in each partition. */
  private void createTopic(String topic) throws Exception {
    name = topic;
    admin.createTopics(List.of(new NewTopic(topic, PARTITIONS, (short) 1))).all().get();
    try (KafkaProducer<String, String> producer = node.producer(Map.of())) {
      for (int partition = 0; partition < PARTITIONS; partition++) {
        producer.send(new ProducerRecord<>(topic, partition, null, "v" + partition));
      }
    }
  }

  private void pollUntil(String description, Callable<Boolean> condition) {
    Await.await(description)
        .pollInSameThread()
        .until(() -> {
          for (Member member : members) {
            member
                .consumer
                .poll(Duration.ofMillis(10))
                .forEach(it -> member.values.add(it.value()));
            assertThat(member.conflicts).isEmpty();
          }
          return condition.call();
        });
  }

  private void awaitBalance(GroupType type) {
    pollUntil(
        "the members of a stable " + type + " group have equal shares",
        () ->
            members.stream().allMatch(it -> it.owned.size() == PARTITIONS / members.size())
                && describe().groupState() == GroupState.STABLE
                && describe().type() == type);
  }

  private ConsumerGroupDescription describe() throws Exception {
    return admin.describeConsumerGroups(List.of(name)).all().get().get(name);
  }

  private Map<TopicPartition, OffsetAndMetadata> committed() throws Exception {
    return admin.listConsumerGroupOffsets(name).partitionsToOffsetAndMetadata().get();
  }

  @Test
  void membersSharePartitionsAndResumeFromCommittedOffsets() throws Exception {
    createTopic("shared");
    Member first = join();
    pollUntil("all records are read", () -> first.values.size() == PARTITIONS);
    first.consumer.commitSync();

    Member second = join();
    Member third = join("consumer", Map.of("group.remote.assignor", "range"));
    awaitBalance(GroupType.CONSUMER);
    assertThat(describe().partitionAssignor()).isEqualTo("range");
    first.close();
    awaitBalance(GroupType.CONSUMER);

    second.owned.forEach(it -> assertThat(second.consumer.position(it)).isEqualTo(1));
    assertThat(third.values).isEmpty();
    assertThatThrownBy(() ->
            admin.deleteConsumerGroupOffsets(name, Set.of(new TopicPartition(name, 0))).all().get())
        .hasCauseInstanceOf(GroupSubscribedToTopicException.class);
    closeMembers();
    admin.deleteConsumerGroups(List.of(name)).all().get();
    assertThat(committed()).isEmpty();
  }

  @Test
  void patternFollowsTopicsAsTheyComeAndGo() throws Exception {
    createTopic("pattern-1");
    Member member = new Member("consumer", Map.of());
    member.consumer.subscribe(new SubscriptionPattern("pattern-[0-9]"), member);
    pollUntil("the first topic is read", () -> member.values.size() == PARTITIONS);

    admin
        .createTopics(
            List.of(
                new NewTopic("pattern-22", 1, (short) 1), new NewTopic("pattern-2", 1, (short) 1)))
        .all()
        .get();
    pollUntil("the new topic is assigned", () -> member.owned.size() > PARTITIONS);
    admin.deleteTopics(List.of("pattern-1")).all().get();

    pollUntil(
        "only the new topic is assigned",
        () -> member.owned.equals(Set.of(new TopicPartition("pattern-2", 0))));
  }

  @Test
  void staticMemberRestartsWithoutRebalance() throws Exception {
    createTopic("static");
    Map<String, String> instance = Map.of("group.instance.id", "one");
    Member first = join("consumer", instance);
    join();
    awaitBalance(GroupType.CONSUMER);
    Optional<Integer> epoch = describe().groupEpoch();
    Set<TopicPartition> owned = Set.copyOf(first.owned);

    Member duplicate = join("consumer", instance);
    assertThatThrownBy(() -> pollUntil("the duplicate is rejected", () -> false))
        .isInstanceOf(UnreleasedInstanceIdException.class);
    duplicate.close();
    first.close();
    Member successor = join("consumer", instance);
    awaitBalance(GroupType.CONSUMER);

    assertThat(successor.owned).isEqualTo(owned);
    assertThat(describe().groupEpoch()).isEqualTo(epoch);
  }

  @Test
  void offsetsAreCommittedInTransactions() throws Exception {
    createTopic("transactional");
    Member member = join();
    awaitBalance(GroupType.CONSUMER);
    Map<TopicPartition, OffsetAndMetadata> offsets =
        Map.of(new TopicPartition(name, 0), new OffsetAndMetadata(1));

    try (KafkaProducer<String, String> producer = node.producer(Map.of("transactional.id", name))) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.sendOffsetsToTransaction(offsets, member.consumer.groupMetadata());
      producer.commitTransaction();
    }

    assertThat(member.consumer.committed(offsets.keySet())).isEqualTo(offsets);
  }

  @ParameterizedTest
  @ValueSource(classes = {RangeAssignor.class, CooperativeStickyAssignor.class})
  void groupMigratesInBothDirectionsWhileItConsumes(Class<?> assignor) throws Exception {
    createTopic(assignor.getSimpleName());
    Map<String, String> classic = Map.of("partition.assignment.strategy", assignor.getName());
    join("classic", classic);
    awaitBalance(GroupType.CLASSIC);

    Member modern = join();
    awaitBalance(GroupType.CONSUMER);
    join("classic", classic);
    awaitBalance(GroupType.CONSUMER);
    pollUntil("every member has committed", () -> members.stream().allMatch(Member::tryCommit));

    modern.close();

    awaitBalance(GroupType.CLASSIC);
  }

  @Test
  void commandsAndHttpShowTheGroup() throws Exception {
    createTopic("visible");
    Member member = join();
    awaitBalance(GroupType.CONSUMER);
    Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
    member.owned.forEach(partition -> offsets.put(partition, new OffsetAndMetadata(0)));
    member.consumer.commitSync(offsets);
    String memberId = member.consumer.groupMetadata().memberId();

    assertThat(Commands.run(0, "groups", "describe", name, "--bootstrap", node.bootstrap()))
        .contains("Stable, 1 member", "epoch 2", "lag 6", memberId);
    try (HttpClients http = new HttpClients(node.http())) {
      String groups =
          "/v3/clusters/" + admin.describeCluster().clusterId().get() + "/consumer-groups";
      assertThat(http.get(groups).body()).contains("\"visible\"");
      assertThat(http.get(groups + "/visible").body()).contains("\"type\":\"CONSUMER\"", "uniform");
      assertThat(http.get(groups + "/visible/lag-summary").body())
          .contains("\"total_lag\":6", memberId);
    }
  }
}
