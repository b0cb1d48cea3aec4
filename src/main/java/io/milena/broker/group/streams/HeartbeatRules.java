package io.milena.broker.group.streams;

import io.milena.broker.coordinator.Moment;
import io.milena.broker.group.GroupContext;
import io.milena.broker.group.HeartbeatIntervals;
import io.milena.broker.group.heartbeat.CurrentAssignment;
import io.milena.broker.group.heartbeat.Sessions;
import io.milena.broker.group.streams.StreamsRequest.Heartbeat;
import io.milena.broker.group.streams.Task.Role;
import io.milena.metadata.config.group.MembershipConfig;
import io.milena.metadata.config.group.StreamsGroupConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData.TaskIds;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.StreamsGroupHeartbeatResponse.Status;
import org.jspecify.annotations.Nullable;

/** Handles StreamsGroupHeartbeat. A rejected request changes nothing. */
final class HeartbeatRules {

  private static final short FIRST_VERSION_WITH_MISSING_TAGS = 1;

  private final GroupContext context;
  private final StoredState state;
  private final Sessions sessions;
  private final MemberReports reports;
  private final Rebalancer rebalancer;
  private final EndpointTable endpoints;

  /** The name of the member that requested a shutdown of the application. It is not stored. */
  private @Nullable String shutdownRequester;

  HeartbeatRules(
      GroupContext context,
      StoredState state,
      Sessions sessions,
      MemberReports reports,
      Rebalancer rebalancer) {
    this.context = context;
    this.state = state;
    this.sessions = sessions;
    this.reports = reports;
    this.rebalancer = rebalancer;
    endpoints = new EndpointTable(state);
  }

  StreamsGroupHeartbeatResponseData handle(Heartbeat request, Moment now) {
    StreamsGroupHeartbeatRequestData data = request.data();
    try {
      if (data.memberEpoch() >= 0) {
        return heartbeat(request, now);
      }
      state.checkMember(data.groupId(), data.memberId(), data.instanceId());
      noteShutdown(data);
      rebalancer.leave(data.memberId(), data.memberEpoch(), now);
      return new StreamsGroupHeartbeatResponseData()
          .setMemberId(data.memberId())
          .setMemberEpoch(data.memberEpoch());
    } catch (ApiException e) {
      return request.errorResponse(Errors.forException(e), e.getMessage());
    }
  }

  private StreamsGroupHeartbeatResponseData heartbeat(Heartbeat request, Moment now) {
    StreamsGroupHeartbeatRequestData data = request.data();
    String memberId = data.memberId();
    boolean isJoin = request.createsGroup();
    Set<Task> reported = request.owned();
    if (isJoin) {
      join(request, now);
    } else {
      checkMember(data, reported);
      MemberMetadata member = updated(state.member(memberId), request);
      rebalancer.checkCapacity(memberId, member);
      rebalancer.put(memberId, member, now);
    }
    rebalancer.renewSession(memberId, now);
    noteShutdown(data);
    reports.offsets().update(memberId, data.taskOffsets(), rebalancer.layout());
    reports.endOffsets().update(memberId, data.taskEndOffsets(), rebalancer.layout());
    rebalancer.updateTarget(now);

    CurrentAssignment<Task> before = state.assignment(memberId);
    // A member that missed a response gets it again instead of advancing, so that it is never two
    // epochs behind. Its report is not trusted, because the request could be a late duplicate.
    boolean isRetry = !isJoin && data.memberEpoch() != before.epoch();
    if (reported != null) {
      reports.setOwned(
          memberId,
          isRetry ? null : reported.stream().filter(before::holds).collect(Collectors.toSet()));
    }
    Set<Task> owned = reports.owned(memberId);
    if (owned != null && !isRetry) {
      rebalancer.reconcile(memberId, owned, isJoin, now);
    }
    Set<Task> assigned = state.assignment(memberId).assigned().keySet();
    StreamsGroupHeartbeatResponseData response = response(request, now);
    // The assignment is repeated until the member confirms it.
    if (isJoin || isRetry || !assigned.equals(owned)) {
      response
          .setActiveTasks(toResponse(assigned, Role.ACTIVE))
          .setStandbyTasks(toResponse(assigned, Role.STANDBY))
          .setWarmupTasks(toResponse(assigned, Role.WARMUP));
    }
    return response;
  }

  private void checkMember(StreamsGroupHeartbeatRequestData data, @Nullable Set<Task> reported) {
    String memberId = data.memberId();
    state.checkMember(data.groupId(), memberId, data.instanceId());
    if (state.topology().equals(Topology.NONE)) {
      throw Errors.UNKNOWN_MEMBER_ID.exception(
          "The group has no topology. The member must rejoin.");
    }
    // Only active tasks matter here. The missed response may have promoted a standby.
    state.checkEpoch(
        memberId,
        data.memberEpoch(),
        reported == null
            ? null
            : reported.stream().filter(Task::isActive).collect(Collectors.toSet()));
    if (reported == null
        && reports.owned(memberId) == null
        && data.memberEpoch() == state.assignment(memberId).epoch()) {
      // A client sends all fields again after any error.
      throw Errors.COORDINATOR_LOAD_IN_PROGRESS.exception(
          "The coordinator does not know which tasks the member runs. Retry with a full"
              + " heartbeat.");
    }
  }

  private void join(Heartbeat request, Moment now) {
    StreamsGroupHeartbeatRequestData data = request.data();
    String memberId = data.memberId();
    Topology topology = TopologyParser.parse(data.topology());
    String holder = Objects.requireNonNullElse(state.memberIdOf(data.instanceId()), memberId);
    boolean isOnlyMember = !state.hasRunningMemberBesides(holder);
    if (!isOnlyMember) {
      checkTopologyEpoch(topology);
    }
    MemberMetadata blank =
        new MemberMetadata(
            data.instanceId(), null, "", "", -1, topology.epoch(), memberId, null, Map.of());
    MemberMetadata member = updated(blank, request);
    rebalancer.checkCapacity(memberId, member);
    rebalancer.takeOverInstance(memberId, data.instanceId(), now);
    rebalancer.put(memberId, member, now);
    rebalancer.putTopology(topology, member);
    if (isOnlyMember) {
      shutdownRequester = null; // The application has stopped, and is now being restarted.
    }
  }

  /** While members are running, only the next topology epoch may change the topology. */
  private void checkTopologyEpoch(Topology topology) {
    Topology stored = state.topology();
    if (stored.equals(Topology.NONE) || stored.equals(topology)) {
      return;
    }
    if (topology.epoch() < stored.epoch()) {
      throw Errors.STREAMS_TOPOLOGY_FENCED.exception(
          "The member has topology epoch %d, but the group has %d. Update the application."
              .formatted(topology.epoch(), stored.epoch()));
    }
    if (topology.epoch() - 1 != stored.epoch()) {
      throw Errors.STREAMS_INVALID_TOPOLOGY_EPOCH.exception(
          ("The topology differs from that of the running members, so its epoch must be %d instead"
                  + " of %d. Alternatively, stop all instances before you start the new version.")
              .formatted(stored.epoch() + 1L, topology.epoch()));
    }
  }

  /** Applies the fields that the request contains. Only a join can change the process. */
  private static MemberMetadata updated(MemberMetadata base, Heartbeat request) {
    StreamsGroupHeartbeatRequestData data = request.data();
    return new MemberMetadata(
        base.instanceId(),
        data.rackId() == null ? base.rackId() : data.rackId(),
        request.clientId(),
        request.clientHost(),
        data.rebalanceTimeoutMs() < 0 ? base.rebalanceTimeoutMs() : data.rebalanceTimeoutMs(),
        base.topologyEpoch(),
        data.processId() == null || !request.createsGroup() ? base.processId() : data.processId(),
        data.userEndpoint() == null
            ? base.endpoint()
            : new MemberMetadata.Endpoint(data.userEndpoint().host(), data.userEndpoint().port()),
        data.clientTags() == null ? base.tags() : TopologyParser.toMap(data.clientTags()));
  }

  private void noteShutdown(StreamsGroupHeartbeatRequestData data) {
    if (data.shutdownApplication() && shutdownRequester == null) {
      shutdownRequester = state.member(data.memberId()).name();
    }
  }

  // ---- responses

  private StreamsGroupHeartbeatResponseData response(Heartbeat request, Moment now) {
    String memberId = request.data().memberId();
    StreamsGroupConfig config = context.config().streams();
    endpoints.update(rebalancer.layout());
    boolean needsEndpoints =
        request.data().endpointInformationEpoch() != endpoints.epoch()
            || (request.createsGroup() && !endpoints.entries().isEmpty());
    return new StreamsGroupHeartbeatResponseData()
        .setMemberId(memberId)
        .setMemberEpoch(state.assignment(memberId).epoch())
        .setHeartbeatIntervalMs(intervalMs(memberId, now))
        .setTaskOffsetIntervalMs(config.taskOffsetIntervalMs())
        .setAcceptableRecoveryLag(config.acceptableRecoveryLag())
        .setStatus(statuses(request, now))
        .setEndpointInformationEpoch(endpoints.epoch())
        .setPartitionsByUserEndpoint(needsEndpoints ? endpoints.entries() : null);
  }

  /** The list is never null, because a client would then keep its previous statuses. */
  private List<StreamsGroupHeartbeatResponseData.Status> statuses(Heartbeat request, Moment now) {
    String memberId = request.data().memberId();
    List<StreamsGroupHeartbeatResponseData.Status> statuses = new ArrayList<>();
    TopicLayout.Problem problem = rebalancer.layout().problem();
    boolean isDelayed =
        problem == null ? !state.hasTarget(memberId) : rebalancer.initialDelayMs(now) > 0;
    if (isDelayed && !state.isStale(memberId)) {
      statuses.add(
          status(
              Status.ASSIGNMENT_DELAYED,
              "Assignment delayed due to the configured %s."
                  .formatted(
                      rebalancer.initialDelayMs(now) > 0
                          ? "initial rebalance delay"
                          : "assignment interval")));
    }
    if (state.isStale(memberId)) {
      statuses.add(
          status(
              Status.STALE_TOPOLOGY,
              "The member has topology epoch %d, but the group has %d. It receives no new tasks."
                  .formatted(state.member(memberId).topologyEpoch(), state.topology().epoch())));
    } else if (problem != null) {
      statuses.add(status(problem.status(), problem.detail()));
    }
    if (shutdownRequester != null) {
      statuses.add(
          status(
              Status.SHUTDOWN_APPLICATION,
              shutdownRequester + " encountered a fatal error and shut down the application."));
    }
    List<String> missingTags =
        new ArrayList<>(context.config().streams().rackAwareAssignmentTags());
    missingTags.removeAll(state.member(memberId).tags().keySet());
    if (!missingTags.isEmpty() && request.version() >= FIRST_VERSION_WITH_MISSING_TAGS) {
      statuses.add(
          status(
              Status.MISSING_CLIENT_TAGS,
              "Standby tasks are spread by the tags %s. Set them with client.tag.NAME."
                  .formatted(String.join(", ", missingTags))));
    }
    return statuses;
  }

  private static StreamsGroupHeartbeatResponseData.Status status(Status status, String detail) {
    return new StreamsGroupHeartbeatResponseData.Status()
        .setStatusCode(status.code())
        .setStatusDetail(detail);
  }

  /** Clients log every status, so a member with a status waits until it can have changed. */
  private int intervalMs(String memberId, Moment now) {
    MembershipConfig config = context.config().streams().membership();
    TopicLayout.Problem problem = rebalancer.layout().problem();
    if (problem != null) {
      // Each heartbeat tries to create the internal topics, so the attempts back off. A client
      // waits for source topics for two intervals, so that interval must not be shortened.
      return problem.status() == Status.MISSING_INTERNAL_TOPICS
          ? HeartbeatIntervals.afterMs(config, rebalancer.notReadyForMs(now))
          : config.heartbeatIntervalMs();
    }
    if (!state.hasTarget(memberId)) {
      return HeartbeatIntervals.afterMs(config, rebalancer.assignmentDelayMs(now));
    }
    boolean isWaiting = state.assignment(memberId).state() == CurrentAssignment.State.WAITING;
    return sessions.scheduleHeartbeat(memberId, isWaiting, config, now);
  }

  private static List<TaskIds> toResponse(Set<Task> tasks, Role role) {
    return Task.bySubtopology(
        tasks,
        role,
        (id, partitions) -> new TaskIds().setSubtopologyId(id).setPartitions(partitions));
  }
}
