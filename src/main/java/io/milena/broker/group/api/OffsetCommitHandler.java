package io.milena.broker.group.api;

import io.milena.broker.AuditLog;
import io.milena.broker.group.GroupRequest;
import io.milena.broker.group.actor.GroupCoordinator;
import io.milena.common.notation.Excerpts;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.resource.ResourceType;

/** Handles OffsetCommit. Topics are identified by name or, from version 10, by ID (KIP-848). */
public final class OffsetCommitHandler implements ApiHandler {

  private static final short FIRST_VERSION_WITH_TOPIC_IDS = 10;

  private final GroupCoordinator coordinator;
  private final OffsetCommits commits;

  public OffsetCommitHandler(GroupCoordinator coordinator, OffsetCommits commits) {
    this.coordinator = coordinator;
    this.commits = commits;
  }

  @Override
  public ApiKeys api() {
    return ApiKeys.OFFSET_COMMIT;
  }

  @Override
  public short minVersion() {
    return 2;
  }

  @Override
  public short maxVersion() {
    return 10;
  }

  @Override
  public CompletionStage<? extends ApiMessage> handle(RequestContext context, ApiMessage message) {
    OffsetCommitRequestData data = (OffsetCommitRequestData) message;
    context.require(AclOperation.READ, ResourceType.GROUP, data.groupId());
    return commits.commit(
        context,
        data,
        context.apiVersion() >= FIRST_VERSION_WITH_TOPIC_IDS,
        commit ->
            coordinator.submit(
                context.tenant(),
                new GroupRequest.CommitOffsets(
                    commit,
                    context.apiVersion(),
                    null,
                    offsets -> logReset(context, data.groupId(), offsets))));
  }

  private static void logReset(RequestContext context, String groupId, String offsets) {
    String group = "group " + Excerpts.quote(groupId);
    AuditLog.routine(context, group, "reset offsets of " + group + ": " + offsets);
  }
}
