package io.milena.broker.group.share;

import static io.milena.broker.group.share.SimulatedCoordinator.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeds;
import io.milena.broker.group.GroupRequest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests individual rules of share groups without faults. */
class ShareGroupTest {

  private static final List<String> JOBS = List.of("jobs");

  private final SimulatedCoordinator cluster =
      new SimulatedCoordinator(
          new Random(0), SimulatedCoordinator.Bug.NONE, Map.of("group.share.max.size", "2"));

  private ShareGroupHeartbeatResponseData heartbeat(
      String memberId, int epoch, @Nullable List<String> topics) {
    var data =
        new ShareGroupHeartbeatRequestData()
            .setGroupId(GROUP)
            .setMemberId(memberId)
            .setMemberEpoch(epoch)
            .setSubscribedTopicNames(topics);
    List<ShareGroupHeartbeatResponseData> responses = new ArrayList<>();
    cluster.submit(new ShareRequest.Heartbeat(data, "client", "/host"), responses::add);
    for (int ms = 0; ms < 2_000 && responses.isEmpty(); ms++) {
      cluster.runFor(1);
    }
    return responses.getFirst();
  }

  @Test
  void firstHeartbeatReturnsAssignmentWithoutWaitingForAssignmentInterval() {
    cluster.setTopic("jobs", 2);

    var response = heartbeat("a", 0, JOBS);

    assertThat(response.assignment().topicPartitions().getFirst().partitions())
        .containsExactly(0, 1);
    assertThat(cluster.nowMs()).isLessThan(100);
    assertThat(heartbeat("b", 0, JOBS).assignment().topicPartitions()).hasSize(1);
    assertThat(cluster.nowMs()).isGreaterThan(1_000);
  }

  @Test
  void memberForHttpWorkersInitializesStateButTakesNoPartitionFromConsumers() {
    cluster.setTopic("jobs", 2);

    var workers = heartbeat(ShareRequest.HTTP_MEMBER_PREFIX + "1", 0, JOBS);

    assertThat(workers.assignment().topicPartitions()).isEmpty();
    Uuid topicId = Objects.requireNonNull(cluster.image().topic("jobs")).id();
    assertThat(cluster.startOffset(topicId, 1)).isNotNegative();
    assertThat(heartbeat("a", 0, JOBS).assignment().topicPartitions().getFirst().partitions())
        .containsExactly(0, 1);
  }

  @Test
  void topicCreatedAfterSubscriptionStartsAtZero() {
    int epoch = heartbeat("a", 0, JOBS).memberEpoch();
    cluster.setTopic("jobs", 1);
    heartbeat("a", epoch, null);
    cluster.runFor(100);

    Uuid topicId = Objects.requireNonNull(cluster.image().topic("jobs")).id();
    assertThat(cluster.startOffset(topicId, 0)).isZero();
  }

  @Test
  void topicRecreatedBetweenHeartbeatsStartsAtZero() {
    cluster.setTopic("jobs", 1);
    int epoch = heartbeat("a", 0, JOBS).memberEpoch();
    cluster.setTopic("jobs", 0);
    cluster.setTopic("jobs", 1);
    heartbeat("a", epoch, null);
    cluster.runFor(100);

    Uuid topicId = Objects.requireNonNull(cluster.image().topic("jobs")).id();
    assertThat(cluster.startOffset(topicId, 0)).isZero();
  }

  @Test
  void limitsAndUnknownEpochsAreRejected() {
    List<String> tooMany =
        IntStream.rangeClosed(0, ShareGroup.TOPICS_MAX).mapToObj(i -> "t" + i).toList();
    assertThat(heartbeat("a", 0, tooMany).errorMessage()).contains("at most 1000 topics");
    int epoch = heartbeat("a", 0, JOBS).memberEpoch();
    heartbeat("b", 0, JOBS);

    assertThat(heartbeat("c", 0, JOBS).errorCode()).isEqualTo(Errors.GROUP_MAX_SIZE_REACHED.code());
    assertThat(heartbeat("a", epoch + 9, null).errorCode())
        .isEqualTo(Errors.FENCED_MEMBER_EPOCH.code());
    assertThat(heartbeat("a", 0, JOBS).errorCode()).isZero();
  }

  @Test
  void memberLosesItsLocksIfItsSessionExpiresButNotIfItLeaves() {
    cluster.setTopic("jobs", 1);
    heartbeat("silent", 0, JOBS);
    heartbeat("busy", 0, JOBS);
    heartbeat("busy", -1, null);
    cluster.runFor(40_000);
    assertThat(cluster.released).isEmpty();

    cluster.runFor(60_000);
    assertThat(cluster.released).containsExactly("silent");
  }

  @Test
  void joinCannotInterruptDeletion() {
    cluster.setTopic("jobs", 2);
    heartbeat("a", 0, JOBS);
    heartbeat("a", -1, null);
    List<Short> deletion = new ArrayList<>();

    cluster.submit(new GroupRequest.Delete(GROUP), response -> deletion.add(response.errorCode()));

    assertThat(heartbeat("b", 0, JOBS).errorCode())
        .isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS.code());
    cluster.runFor(1_000);
    assertThat(deletion).containsExactly(Errors.NONE.code());
  }

  @Test
  void assignorIsBalancedAndSticky() {
    Random random = new Random(Seeds.single());
    Uuid id = new Uuid(1, 2);
    Map<String, Assignment> previous = Map.of();
    for (int round = 0; round < 2_000; round++) {
      Set<Integer> partitions =
          IntStream.range(0, 1 + random.nextInt(12)).boxed().collect(Collectors.toSet());
      List<String> members =
          random.ints(1 + random.nextInt(20), 0, 20).distinct().mapToObj(i -> "m" + i).toList();
      var topics = List.of(new SimpleAssignor.Topic(id, partitions, members));
      Map<String, Assignment> result = SimpleAssignor.assign(topics, previous);

      Map<Integer, Integer> sharing = new HashMap<>();
      result.values().forEach(it -> it.of(id).forEach(p -> sharing.merge(p, 1, Integer::sum)));
      List<Integer> loads = result.values().stream().map(it -> it.of(id).size()).toList();
      assertThat(sharing.keySet()).isEqualTo(partitions);
      assertThat(sharing.values()).containsOnly(Math.ceilDiv(members.size(), partitions.size()));
      assertThat(Collections.min(loads))
          .as("seed %d", Seeds.single())
          .isPositive()
          .isGreaterThanOrEqualTo(Collections.max(loads) - 1);
      assertThat(SimpleAssignor.assign(topics, result)).isEqualTo(result);
      previous = result;
    }
  }
}
