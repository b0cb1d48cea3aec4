package io.milena.broker.group.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.group.GroupRequest;
import io.milena.broker.group.assignor.PartitionId;
import io.milena.broker.group.classic.ClassicRequest;
import io.milena.broker.group.heartbeat.HeartbeatSimulation;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;

/** A consumer in {@link ConsumerGroupSimulationTest}. */
abstract class SimulatedClient extends HeartbeatSimulation.Client {

  final String id;
  List<String> topics;
  Set<PartitionId> owned = Set.of();

  SimulatedClient(String id, List<String> topics) {
    this.id = id;
    this.topics = topics;
  }

  abstract GroupRequest<?> nextRequest(Random random, MetadataImage image);

  abstract GroupRequest<?> leaveRequest();

  /**
   * Handles a response, or a connection failure if it is null.
   *
   * @return the time until the next request
   */
  abstract int receive(Message response, MetadataImage image);

  /** Follows KIP-848 as the Java client does, and takes some time to apply an assignment. */
  static final class Modern extends SimulatedClient {
    final String instanceId;
    int epoch;
    boolean sendsAllFields = true;
    private Set<PartitionId> received;

    Modern(String id, String instanceId, List<String> topics) {
      super(id, topics);
      this.instanceId = instanceId;
    }

    @Override
    GroupRequest<?> nextRequest(Random random, MetadataImage image) {
      boolean acknowledges = received != null && !received.equals(owned) && random.nextInt(3) > 0;
      if (acknowledges) {
        owned = received;
        received = null;
      } else if (received != null) {
        // The protocol cannot express an assignment that is received but not yet reported, so
        // only revocations are slow.
        Set<PartitionId> both = new HashSet<>(owned);
        acknowledges = both.addAll(received);
        owned = both;
      }
      var data = GroupDriver.heartbeat(id, epoch, sendsAllFields || acknowledges ? owned : null);
      if (sendsAllFields) {
        data.setRebalanceTimeoutMs(GroupDriver.REBALANCE_MS);
        if (topics.size() > 1) {
          data.setSubscribedTopicNames(List.of()).setSubscribedTopicRegex(String.join("|", topics));
        } else {
          data.setSubscribedTopicNames(topics).setSubscribedTopicRegex("");
        }
      }
      sendsAllFields = false;
      return GroupDriver.request(data.setInstanceId(instanceId));
    }

    @Override
    GroupRequest<?> leaveRequest() {
      return GroupDriver.request(
          GroupDriver.heartbeat(id, instanceId == null ? -1 : -2, null).setInstanceId(instanceId));
    }

    @Override
    int receive(Message message, MetadataImage image) {
      var response = (ConsumerGroupHeartbeatResponseData) message;
      Errors error =
          response == null
              ? Errors.COORDINATOR_NOT_AVAILABLE
              : Errors.forCode(response.errorCode());
      if (error != Errors.NONE) {
        assertThat(error)
            .as("a live member is never fenced")
            .isIn(Errors.COORDINATOR_NOT_AVAILABLE, Errors.UNRELEASED_INSTANCE_ID);
        sendsAllFields = true;
        return 100;
      }
      assertThat(response.memberEpoch()).isGreaterThanOrEqualTo(epoch);
      epoch = response.memberEpoch();
      if (response.assignment() == null) {
        return response.heartbeatIntervalMs();
      }
      received = GroupDriver.assigned(response);
      return 100;
    }
  }

  /** Uses the classic protocol with an eager round-robin assignor. */
  static final class Classic extends SimulatedClient {
    private String memberId = "";
    private int generation;
    private int joins;
    private boolean mustJoin = true;
    private SyncGroupRequestData sync;

    Classic(String id, List<String> topics) {
      super(id, topics);
    }

    void rejoin() {
      mustJoin = true;
    }

    @Override
    GroupRequest<?> nextRequest(Random random, MetadataImage image) {
      if (mustJoin) {
        mustJoin = false;
        owned = Set.of();
        sync = new SyncGroupRequestData(); // If the join fails, it must be repeated.
        return GroupDriver.classicJoin(memberId, id + "-" + joins++, new Subscription(topics));
      }
      return sync != null
          ? new ClassicRequest.Sync(sync)
          : new ClassicRequest.Heartbeat(
              new HeartbeatRequestData()
                  .setGroupId(GroupDriver.GROUP)
                  .setMemberId(memberId)
                  .setGenerationId(generation));
    }

    @Override
    GroupRequest<?> leaveRequest() {
      var member = new LeaveGroupRequestData.MemberIdentity().setMemberId(memberId);
      return new ClassicRequest.Leave(
          new LeaveGroupRequestData().setGroupId(GroupDriver.GROUP).setMembers(List.of(member)));
    }

    @Override
    int receive(Message response, MetadataImage image) {
      Errors error =
          switch (response) {
            case JoinGroupResponseData it -> joined(it, image);
            case SyncGroupResponseData it -> synced(it, image);
            case HeartbeatResponseData it -> Errors.forCode(it.errorCode());
            case null, default -> Errors.COORDINATOR_NOT_AVAILABLE;
          };
      if (error == Errors.UNKNOWN_MEMBER_ID) {
        memberId = "";
      }
      mustJoin |=
          error != Errors.NONE && (sync != null || error != Errors.COORDINATOR_NOT_AVAILABLE);
      return error == Errors.NONE && sync == null ? 500 : 0;
    }

    private Errors joined(JoinGroupResponseData response, MetadataImage image) {
      Errors error = Errors.forCode(response.errorCode());
      if (error == Errors.NONE || error == Errors.MEMBER_ID_REQUIRED) {
        memberId = response.memberId();
        generation = response.generationId();
      }
      sync =
          new SyncGroupRequestData()
              .setGroupId(GroupDriver.GROUP)
              .setMemberId(memberId)
              .setGenerationId(generation);
      // Classic members all subscribe to the same single topic.
      TopicImage topic = image.topic(topics.getFirst());
      int size = response.members().size();
      for (int i = 0; i < size; i++) {
        Set<PartitionId> share = new HashSet<>();
        for (int index = i; index < topic.partitions().size(); index += size) {
          share.add(new PartitionId(topic.id(), index));
        }
        sync.assignments()
            .add(
                new SyncGroupRequestAssignment()
                    .setMemberId(response.members().get(i).memberId())
                    .setAssignment(ClassicFormats.serialize(share, null, image)));
      }
      return error;
    }

    private Errors synced(SyncGroupResponseData response, MetadataImage image) {
      if (response.errorCode() == Errors.NONE.code()) {
        owned =
            ClassicFormats.toIds(
                ClassicFormats.assignment(response.assignment()).partitions(), image);
        sync = null;
      }
      return Errors.forCode(response.errorCode());
    }
  }
}
