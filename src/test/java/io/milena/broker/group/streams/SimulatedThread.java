package io.milena.broker.group.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.group.heartbeat.HeartbeatSimulation;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData.EndpointToPartitions;
import org.apache.kafka.common.protocol.Errors;

/**
 * A stream thread that behaves as in the Java client. It applies one assignment at a time, however
 * long that takes, and reports its tasks only after a change or an error.
 */
final class SimulatedThread extends HeartbeatSimulation.Client {

  final String id;
  final String processId;
  final String instanceId;
  int epoch;
  Set<Task> owned = Set.of();

  /** The latest assignment, which may not have been applied yet. */
  Set<Task> received = Set.of();

  List<EndpointToPartitions> endpoints = List.of();

  private Set<Task> applying;
  private Set<Task> reported;
  private int endpointEpoch = -1;

  SimulatedThread(String id, String processId, String instanceId) {
    this.id = id;
    this.processId = processId;
    this.instanceId = instanceId;
  }

  /** Completes the assignment that the thread is applying, if any. */
  void apply() {
    if (applying != null) {
      owned = applying;
      applying = owned.equals(received) ? null : received;
    }
  }

  StreamsGroupHeartbeatRequestData nextHeartbeat() {
    if (epoch == 0) {
      return StreamsDriver.join(id, processId).setInstanceId(instanceId);
    }
    Set<Task> report = owned.equals(reported) ? null : owned;
    reported = owned;
    return StreamsDriver.heartbeat(id, epoch, report)
        .setInstanceId(instanceId)
        .setEndpointInformationEpoch(endpointEpoch);
  }

  StreamsGroupHeartbeatRequestData leave() {
    return StreamsDriver.heartbeat(id, instanceId == null ? -1 : -2, null)
        .setInstanceId(instanceId);
  }

  /**
   * Handles a response, or a connection failure if it is null.
   *
   * @return the time until the next heartbeat
   */
  int receive(StreamsGroupHeartbeatResponseData response) {
    Errors error =
        response == null ? Errors.COORDINATOR_NOT_AVAILABLE : Errors.forCode(response.errorCode());
    if (error != Errors.NONE) {
      assertThat(error)
          .as("a live member is never fenced")
          .isIn(
              Errors.COORDINATOR_NOT_AVAILABLE,
              Errors.COORDINATOR_LOAD_IN_PROGRESS,
              Errors.UNRELEASED_INSTANCE_ID);
      reported = null;
      return 100;
    }
    assertThat(response.memberEpoch()).isPositive().isGreaterThanOrEqualTo(epoch);
    epoch = response.memberEpoch();
    endpointEpoch = response.endpointInformationEpoch();
    if (response.partitionsByUserEndpoint() != null) {
      endpoints = response.partitionsByUserEndpoint();
    }
    if (response.activeTasks() != null) {
      received = StreamsDriver.assigned(response);
      applying = applying == null && !received.equals(owned) ? received : applying;
    }
    return response.heartbeatIntervalMs();
  }
}
