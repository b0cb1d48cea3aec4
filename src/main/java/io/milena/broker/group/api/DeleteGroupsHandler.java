package io.milena.broker.group.api;

import io.milena.broker.AuditLog;
import io.milena.broker.Stages;
import io.milena.broker.group.GroupRequest;
import io.milena.broker.group.actor.GroupCoordinator;
import io.milena.common.notation.Excerpts;
import io.milena.common.protocol.KeyedLists;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResultCollection;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Handles DeleteGroups, which deletes empty groups (KIP-229). Each group succeeds or fails
 * independently.
 */
public final class DeleteGroupsHandler implements ApiHandler {

  private final GroupCoordinator coordinator;

  public DeleteGroupsHandler(GroupCoordinator coordinator) {
    this.coordinator = coordinator;
  }

  @Override
  public ApiKeys api() {
    return ApiKeys.DELETE_GROUPS;
  }

  @Override
  public short minVersion() {
    return 0;
  }

  @Override
  public short maxVersion() {
    return 3;
  }

  @Override
  public CompletionStage<? extends ApiMessage> handle(RequestContext context, ApiMessage message) {
    DeleteGroupsRequestData data = (DeleteGroupsRequestData) message;
    List<CompletableFuture<DeletableGroupResult>> responses = new ArrayList<>();
    for (String groupId : new LinkedHashSet<>(data.groupsNames())) {
      GroupRequest.Delete request = new GroupRequest.Delete(groupId);
      Errors error = context.check(AclOperation.DELETE, ResourceType.GROUP, groupId);
      responses.add(
          error == Errors.NONE
              ? coordinator.submit(context.tenant(), request).toCompletableFuture()
              : CompletableFuture.completedFuture(request.errorResponse(error)));
    }
    return Stages.all(responses)
        .thenApply(results -> {
          AuditLog.changed(
              context,
              "deleted groups",
              results.stream()
                  .filter(result -> result.errorCode() == Errors.NONE.code())
                  .map(result -> Excerpts.quote(result.groupId()))
                  .toList());
          DeletableGroupResultCollection collection = new DeletableGroupResultCollection();
          KeyedLists.addAll(collection, results);
          return new DeleteGroupsResponseData().setResults(collection);
        });
  }
}
