package io.milena.broker.monitor.report;

import io.milena.broker.group.GroupStatus;
import io.milena.broker.group.GroupStatus.MemberStatus;
import io.milena.broker.monitor.share.ShareGroupReport;
import io.milena.network.handler.Caller;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.peer.PrivateClient;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * Handles GROUP_REPORT, which gives {@code bin/milena groups} the facts that Kafka's APIs cannot
 * express. The client sends it to the group's coordinator. It needs DESCRIBE on the group, and sees
 * only the topics that it may describe.
 */
public final class GroupReportApi
    extends RpcHandler<GroupReportApi.ReportRequest, GroupReportApi.GroupReport> {

  public static final Rpc<ReportRequest, GroupReport> RPC =
      Rpc.of(
          PrivateApiKeys.GROUP_REPORT,
          "GROUP_REPORT",
          AccessLevel.USER,
          ReportRequest.class,
          GroupReport.class);

  private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(8);

  record ReportRequest(String group) {}

  /**
   * The response.
   *
   * @param rebalances the recent rebalances on this coordinator, newest first
   * @param queue the jobs of a share group, or null for any other group
   */
  public record GroupReport(
      List<GroupStatus.Cause> rebalances, List<Member> members, @Nullable ShareGroupReport queue) {}

  /**
   * A member of the group.
   *
   * @param epoch the member epoch, or -1 in a classic group
   * @param isAwaited whether the rebalance in progress is waiting for this member
   * @param assigned the partition numbers by topic
   * @param revoking the partitions that the member must give up
   */
  public record Member(
      String id,
      String clientId,
      String host,
      int epoch,
      boolean isAwaited,
      Map<String, List<Integer>> assigned,
      Map<String, List<Integer>> revoking) {}

  private final NodeReporter reporter;

  public GroupReportApi(NodeReporter reporter) {
    super(RPC);
    this.reporter = reporter;
  }

  /**
   * Requests the report of a group from its coordinator.
   *
   * @throws org.apache.kafka.common.errors.ApiException if the coordinator rejects the request
   */
  public static GroupReport call(
      PrivateClient client, InetSocketAddress coordinator, String group, int timeoutMs)
      throws IOException {
    return RPC.call(client, coordinator, new ReportRequest(group), timeoutMs);
  }

  @Override
  protected CompletionStage<GroupReport> respond(ConnectionContext context, ReportRequest request) {
    return CompletableFuture.completedFuture((Caller) context)
        .thenComposeAsync(caller -> report(caller, request.group()), BacklogReader.THREADS);
  }

  private CompletionStage<GroupReport> report(Caller caller, String groupId) {
    caller.require(AclOperation.DESCRIBE, ResourceType.GROUP, groupId);
    GroupStatus group =
        reporter.groups().stream()
            .filter(each -> each.groupId().equals(groupId))
            .findAny()
            .orElseThrow(Errors.NOT_COORDINATOR::exception);
    Predicate<String> topics =
        topic -> caller.allows(AclOperation.DESCRIBE, ResourceType.TOPIC, topic);
    List<Member> members =
        group.members().stream()
            .sorted(Comparator.comparing(MemberStatus::memberId))
            .map(member ->
                new Member(
                    member.memberId(),
                    member.clientId(),
                    member.clientHost(),
                    member.epoch(),
                    member.isAwaited(),
                    GroupStatus.byTopic(group.assigned(member), topics),
                    GroupStatus.byTopic(member.pendingRevocation(), topics)))
            .toList();
    return reporter
        .shareGroups()
        .read(List.of(group), LEADER_TIMEOUT)
        .thenApply(reports -> {
          ShareGroupReport queue = reports.get(groupId);
          return new GroupReport(
              group.rebalances(), members, queue == null ? null : queue.within(topics));
        });
  }
}
