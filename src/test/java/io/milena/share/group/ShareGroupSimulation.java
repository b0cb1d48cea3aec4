package io.milena.share.group;

import static io.milena.share.group.SimulatedCoordinator.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.group.GroupRequest;
import io.milena.metadata.image.TopicImage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Alternates between periods in which consumers come and go and periods in which an administrator
 * resets or deletes the group's state. Heartbeats are lost, duplicated and delayed throughout.
 */
final class ShareGroupSimulation {

  private static final List<String> TOPICS = List.of("a", "b", "c");
  private static final int SESSION_TIMEOUT_MS = 10_000;
  private static final int REQUEST_TIMEOUT_MS = 6_000;

  /** Long enough for every late message to arrive and every dead member to expire. */
  private static final int SETTLE_MS = 45_000;

  private final Random random;
  private final SimulatedCoordinator cluster;
  private final List<Consumer> consumers = new ArrayList<>();

  /** The start offsets that must hold once the partitions have state. */
  private final Map<TopicIdPartition, Long> expectedOffsets = new HashMap<>();

  /** The topics that were assigned since the last administrative request. */
  private final Set<Uuid> knownTopics = new HashSet<>();

  private int consumerCount;
  private boolean isAdministering;

  ShareGroupSimulation(long seed, SimulatedCoordinator.Bug bug) {
    random = new Random(seed);
    cluster =
        new SimulatedCoordinator(
            random,
            bug,
            Map.of(
                "group.share.min.session.timeout.ms",
                "1000",
                "group.share.session.timeout.ms",
                Integer.toString(SESSION_TIMEOUT_MS)));
  }

  void run() {
    cluster.setTopic("a", 3);
    for (int round = 0; round < 3; round++) {
      cluster.hasFaults = true;
      steps(25, this::changeConsumersOrTopics);
      if (random.nextBoolean()) {
        settle();
        checkConvergence();
      }
      cluster.hasFaults = true;
      List.copyOf(consumers).forEach(Consumer::stop);
      steps(20, this::administer);
    }
    settle();
    cluster.submit(
        new GroupRequest.Delete(GROUP),
        response ->
            assertThat(Errors.forCode(response.errorCode()))
                .isIn(Errors.NONE, Errors.GROUP_ID_NOT_FOUND));
    settle();
    cluster.image().topicsById().values().forEach(this::checkNoState);
    assertThat(cluster.pendingRequests()).as("requests without a response").isZero();
  }

  private void steps(int count, Runnable step) {
    for (int i = 0; i < count; i++) {
      step.run();
      cluster.runFor(random.nextInt(random.nextBoolean() ? 200 : 3_000));
      if (cluster.fails(12)) {
        cluster.move();
      }
      expectedOffsets.forEach((partition, offset) -> {
        if (cluster.image().topic(partition.topicId()) != null) {
          assertThat(cluster.startOffset(partition.topicId(), partition.partition()))
              .as("the start offset of %s", partition)
              .isIn(offset, offset == 0 ? -1L : offset);
        }
      });
    }
  }

  private void settle() {
    cluster.hasFaults = false;
    cluster.runFor(SETTLE_MS);
  }

  private void changeConsumersOrTopics() {
    String name = TOPICS.get(random.nextInt(TOPICS.size()));
    TopicImage topic = cluster.image().topic(name);
    int choice = random.nextInt(10);
    if (choice < 4 || consumers.isEmpty()) {
      if (!isAdministering) {
        new Consumer("m" + consumerCount++).start();
      }
    } else if (choice < 6) {
      consumers.get(random.nextInt(consumers.size())).stop();
    } else if (choice < 7) {
      consumers.get(random.nextInt(consumers.size())).subscribe();
    } else if (topic == null) {
      cluster.setTopic(name, 1 + random.nextInt(4));
    } else if (choice < 9) {
      int added = topic.partitions().size();
      cluster.setTopic(name, added + 1);
      if (knownTopics.contains(topic.id())) {
        expectedOffsets.put(new TopicIdPartition(topic.id(), added, name), 0L);
      }
    } else {
      cluster.setTopic(name, 0);
    }
  }

  private void administer() {
    TopicImage topic = cluster.image().topic(TOPICS.get(random.nextInt(TOPICS.size())));
    if (topic == null || isAdministering) {
      return;
    }
    isAdministering = true;
    expectedOffsets.clear();
    knownTopics.clear();
    switch (random.nextInt(4)) {
      case 0 ->
          cluster.submit(
              new GroupRequest.Delete(GROUP),
              response -> {
                if (succeeded(response.errorCode())) {
                  cluster.image().topicsById().values().forEach(this::checkNoState);
                }
              });
      case 1 ->
          cluster.submit(
              new ShareRequest.DeleteOffsets(GROUP, Map.of(topic.id(), topic.name())),
              response -> {
                if (succeeded(response.errorCode()) && cluster.image().topic(topic.id()) != null) {
                  checkNoState(topic);
                }
              });
      default -> {
        Map<TopicIdPartition, Long> offsets =
            Map.of(new TopicIdPartition(topic.id(), 0, topic.name()), cluster.nowMs());
        cluster.submit(
            new ShareRequest.ResetOffsets(GROUP, offsets),
            response -> {
              if (succeeded(response.errorCode())) {
                expectedOffsets.putAll(offsets);
              }
            });
      }
    }
  }

  private boolean succeeded(short errorCode) {
    isAdministering = false;
    knownTopics.clear();
    return errorCode == Errors.NONE.code();
  }

  private void checkNoState(TopicImage topic) {
    for (int partition = 0; partition < topic.partitions().size(); partition++) {
      assertThat(cluster.startOffset(topic.id(), partition)).as("deleted state").isEqualTo(-1);
    }
  }

  private void checkConvergence() {
    for (TopicImage topic : cluster.image().topicsById().values()) {

      for (Consumer consumer : consumers) {
        List<Integer> partitions = consumer.assignment.getOrDefault(topic.id(), List.of());
        assertThat(partitions)
            .as("the partitions of %s in %s", consumer.id, topic.name())
            .hasSize(consumer.topics.contains(topic.name()) ? topic.partitions().size() : 0);
      }
    }
    cluster.submit(
        new ShareRequest.Describe(GROUP),
        group ->
            assertThat(group.members())
                .map(member -> member.memberId())
                .containsExactlyInAnyOrderElementsOf(consumers.stream().map(it -> it.id).toList()));
    cluster.runFor(100);
  }

  /** Like the Java client, a consumer repeats its subscription only after a change or failure. */
  private final class Consumer {
    final String id;
    final Map<Uuid, List<Integer>> assignment = new HashMap<>();
    List<String> topics = List.of();
    int epoch;
    long attempt;
    boolean sendsSubscription;

    Consumer(String id) {
      this.id = id;
    }

    void start() {
      consumers.add(this);
      subscribe();
      heartbeat();
    }

    void subscribe() {
      int first = random.nextInt(TOPICS.size());
      topics = TOPICS.subList(first, random.nextInt(first, TOPICS.size()) + 1);
      sendsSubscription = true;
      // The protocol cannot order this change against late requests of the same epoch, so the
      // consumer repeats it after they have arrived.
      cluster.after(2 * REQUEST_TIMEOUT_MS, () -> sendsSubscription = true);
    }

    void stop() {
      consumers.remove(this);
      attempt++;
      if (random.nextInt(4) > 0) {
        send(new ShareGroupHeartbeatRequestData().setMemberEpoch(-1), -1);
      }
    }

    void heartbeat() {
      long current = ++attempt;
      send(
          new ShareGroupHeartbeatRequestData()
              .setMemberEpoch(epoch)
              .setSubscribedTopicNames(sendsSubscription || epoch == 0 ? topics : null),
          current);
      sendsSubscription = false;
      cluster.after(
          REQUEST_TIMEOUT_MS,
          () -> {
            if (attempt == current) {
              sendsSubscription = true;
              heartbeat();
            }
          });
    }

    void send(ShareGroupHeartbeatRequestData data, long sentAs) {
      var request = new ShareRequest.Heartbeat(data.setGroupId(GROUP).setMemberId(id), id, "/h");
      if (!cluster.fails(3)) {
        cluster.after(1, () -> cluster.submit(request, response -> receive(response, sentAs)));
      }
      if (cluster.fails(10)) {
        cluster.after(random.nextInt(REQUEST_TIMEOUT_MS), () -> cluster.submit(request, _ -> {}));
      }
    }

    void receive(ShareGroupHeartbeatResponseData response, long sentAs) {
      if (sentAs != attempt || cluster.fails(8)) {
        return;
      }
      Errors error = Errors.forCode(response.errorCode());
      if (error == Errors.NONE) {
        assertThat(response.memberEpoch()).as("member epoch").isGreaterThanOrEqualTo(epoch);
        epoch = response.memberEpoch();
        if (response.assignment() != null) {
          accept(response.assignment());
        }
      } else if (error == Errors.UNKNOWN_MEMBER_ID) {
        epoch = 0;
        assignment.clear();
      } else {
        assertThat(error)
            .isIn(
                Errors.NOT_COORDINATOR,
                Errors.COORDINATOR_NOT_AVAILABLE,
                Errors.COORDINATOR_LOAD_IN_PROGRESS);
        sendsSubscription = true;
      }
      long next = ++attempt;
      cluster.after(
          Math.max(100, response.heartbeatIntervalMs()),
          () -> {
            if (attempt == next) {
              heartbeat();
            }
          });
    }

    void accept(ShareGroupHeartbeatResponseData.Assignment received) {
      assignment.clear();
      for (var topic : received.topicPartitions()) {
        assignment.put(topic.topicId(), topic.partitions());
        if (cluster.image().topic(topic.topicId()) != null) {
          knownTopics.add(topic.topicId());
          for (int partition : topic.partitions()) {
            assertThat(cluster.startOffset(topic.topicId(), partition))
                .as("the start offset of an assigned partition")
                .isNotNegative();
          }
        }
      }
    }
  }
}
