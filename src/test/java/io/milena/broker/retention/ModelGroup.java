package io.milena.broker.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.coordinator.CoordinatorRecord;
import io.milena.broker.coordinator.Effects;
import io.milena.broker.coordinator.Moment;
import io.milena.broker.group.Group;
import io.milena.broker.group.GroupKind;
import io.milena.broker.group.GroupRequest;
import io.milena.broker.group.GroupStatus;
import io.milena.broker.group.classic.ClassicRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;

/** A real {@link Group} with one consumer, and what that consumer knows to be true. */
final class ModelGroup {

  private static final int SESSION_MS = 30_000;

  final String id;

  /** The offsets that the consumer has committed, unless they may have expired. */
  final Map<TopicPartition, Long> positions = new HashMap<>();

  private final Supplier<Moment> now;
  private final List<CoordinatorRecord> log = new ArrayList<>();
  private Group group;
  private boolean isMember;
  private long activeMs;

  ModelGroup(String id, Supplier<Moment> now) {
    this.id = id;
    this.now = now;
  }

  /** Moves the group to a coordinator, which has only its records. */
  void load(GroupKind kind) {
    group = kind.create(id);
    log.forEach(group::replay);
    run(group.resume(now.get()));
  }

  Optional<GroupStatus> status() {
    return group.listingEntry();
  }

  boolean isMember() {
    return isMember;
  }

  boolean wasActiveSince(long timeMs) {
    return isMember || activeMs >= timeMs;
  }

  void expire() {
    run(group.expire(now.get()));
  }

  void join(List<TopicPartition> partitions) {
    JoinGroupRequestData join =
        new JoinGroupRequestData()
            .setGroupId(id)
            .setProtocolType(ConsumerProtocol.PROTOCOL_TYPE)
            .setSessionTimeoutMs(SESSION_MS)
            .setRebalanceTimeoutMs(SESSION_MS);
    Subscription subscription = new Subscription(List.of(partitions.getFirst().topic()));
    join.protocols()
        .add(
            new JoinGroupRequestProtocol()
                .setName("range")
                .setMetadata(Utils.toArray(ConsumerProtocol.serializeSubscription(subscription))));
    send(new ClassicRequest.Join(join, (short) 3, "client", "/127.0.0.1", "member"));
    run(group.onTimer(now.get()));
    byte[] assignment =
        Utils.toArray(ConsumerProtocol.serializeAssignment(new Assignment(partitions)));
    send(
        new ClassicRequest.Sync(
            new SyncGroupRequestData()
                .setGroupId(id)
                .setMemberId("member")
                .setGenerationId(group.epoch())
                .setAssignments(
                    List.of(
                        new SyncGroupRequestAssignment()
                            .setMemberId("member")
                            .setAssignment(assignment)))));
    isMember = true;
  }

  void leave() {
    send(
        new ClassicRequest.Leave(
            new LeaveGroupRequestData()
                .setGroupId(id)
                .setMembers(List.of(new MemberIdentity().setMemberId("member")))));
    isMember = false;
    activeMs = now.get().wallClockMs();
  }

  void commit(TopicPartition partition, long offset) {
    OffsetCommitRequestPartition committed =
        new OffsetCommitRequestPartition()
            .setPartitionIndex(partition.partition())
            .setCommittedOffset(offset);
    send(
        new GroupRequest.CommitOffsets(
            new OffsetCommitRequestData()
                .setGroupId(id)
                .setMemberId(isMember ? "member" : "")
                .setGenerationIdOrMemberEpoch(isMember ? group.epoch() : -1)
                .setTopics(
                    List.of(
                        new OffsetCommitRequestTopic()
                            .setName(partition.topic())
                            .setPartitions(List.of(committed)))),
            (short) 8));
    positions.put(partition, offset);
    activeMs = now.get().wallClockMs();
  }

  private void send(GroupRequest<?> request) {
    run(group.handle(0, request, now.get()));
  }

  private void run(Effects effects) {
    for (Effects.Reply reply : effects.replies()) {
      assertThat(reply.response().toString()).doesNotContainPattern("errorCode=[^0]");
    }
    for (Effects.Append append : effects.appends()) {
      log.addAll(append.records());
      run(group.appended(append.appendId(), Errors.NONE, now.get()));
    }
  }
}
