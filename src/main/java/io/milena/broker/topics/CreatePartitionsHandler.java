package io.milena.broker.topics;

import io.milena.broker.AuditLog;
import io.milena.broker.Stages;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.MorePartitions;
import io.milena.metadata.command.MetadataReply.ItemResult;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.TopicImage;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsAssignment;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Handles CreatePartitions (KIP-195). The metadata quorum accepts or rejects each topic
 * independently.
 */
public final class CreatePartitionsHandler implements ApiHandler {

  private static final int STRICT_QUOTAS_SINCE = 3;

  private final MetadataService metadata;

  public CreatePartitionsHandler(MetadataService metadata) {
    this.metadata = metadata;
  }

  @Override
  public ApiKeys api() {
    return ApiKeys.CREATE_PARTITIONS;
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
    CreatePartitionsRequestData request = (CreatePartitionsRequestData) message;
    List<ItemResult<String>> rejected = new ArrayList<>();
    List<MorePartitions> requested = validate(context, request, rejected);
    if (requested.isEmpty()) {
      return CompletableFuture.completedStage(response(rejected, List.of()));
    }
    if (request.timeoutMs() <= 0) {
      // As in Kafka, a request without a positive timeout fails and changes nothing.
      return CompletableFuture.completedStage(
          rejectAll(
              rejected,
              requested,
              Errors.REQUEST_TIMED_OUT,
              "The request timeout of "
                  + request.timeoutMs()
                  + " ms is not positive, so nothing was created."));
    }
    CompletionStage<CreatePartitionsResponseData> decided =
        metadata
            .submit(
                context.tenant(),
                new MetadataCommand.CreatePartitions(requested, request.validateOnly()))
            .handle((reply, failure) -> {
              if (failure != null) {
                return rejectAll(
                    rejected, requested, Stages.errorOf(failure), Stages.reasonOf(failure));
              }
              if (!request.validateOnly()) {
                AuditLog.changed(
                    context,
                    "added partitions to topics",
                    reply.results().stream()
                        .filter(ItemResult::isDone)
                        .map(ItemResult::key)
                        .toList());
              }
              return response(rejected, reply.results());
            });
    return Stages.within(
        context,
        request.timeoutMs(),
        decided,
        () -> rejectAll(rejected, requested, Errors.REQUEST_TIMED_OUT, Stages.TIMED_OUT));
  }

  /**
   * Returns the topics to submit to the metadata quorum, and adds the others to {@code rejected}.
   */
  private List<MorePartitions> validate(
      RequestContext context,
      CreatePartitionsRequestData request,
      List<ItemResult<String>> rejected) {
    Set<String> seen = new HashSet<>();
    Set<String> duplicates = new HashSet<>();
    for (CreatePartitionsTopic topic : request.topics()) {
      if (!seen.add(topic.name()) && duplicates.add(topic.name())) {
        rejected.add(
            new ItemResult<>(topic.name(), Errors.INVALID_REQUEST, "Duplicate topic name."));
      }
    }
    List<MorePartitions> requested = new ArrayList<>();
    for (CreatePartitionsTopic topic : request.topics()) {
      if (duplicates.contains(topic.name())) {
        continue;
      }
      Errors error = context.check(AclOperation.ALTER, ResourceType.TOPIC, topic.name());
      if (error != Errors.NONE) {
        rejected.add(new ItemResult<>(topic.name(), error, ""));
        continue;
      }
      List<CreatePartitionsAssignment> manualAssignments = topic.assignments();
      if (manualAssignments != null && manualAssignments.isEmpty()) {
        // Null requests automatic assignment. An empty list is a manual assignment that omits every
        // partition.
        rejected.add(withoutAssignments(topic.name(), topic.count()));
        continue;
      }
      List<List<Integer>> assignments = new ArrayList<>();
      if (manualAssignments != null) {
        for (CreatePartitionsAssignment assignment : manualAssignments) {
          assignments.add(List.copyOf(assignment.brokerIds()));
        }
      }
      TopicImage existing = metadata.image().topic(topic.name());
      int added = existing == null ? 0 : topic.count() - existing.partitions().size();
      Errors quotaError =
          added > 0 ? context.countMutations(added, STRICT_QUOTAS_SINCE) : Errors.NONE;
      if (quotaError != Errors.NONE) {
        rejected.add(new ItemResult<>(topic.name(), quotaError, quotaError.message()));
        continue;
      }
      requested.add(new MorePartitions(topic.name(), topic.count(), assignments));
    }
    return requested;
  }

  private static CreatePartitionsResponseData rejectAll(
      List<ItemResult<String>> rejected,
      List<MorePartitions> requested,
      Errors error,
      String reason) {
    List<ItemResult<String>> others = new ArrayList<>();
    for (MorePartitions topic : requested) {
      others.add(new ItemResult<>(topic.topic(), error, reason));
    }
    return response(rejected, others);
  }

  private static CreatePartitionsResponseData response(
      List<ItemResult<String>> rejected, List<ItemResult<String>> decided) {
    CreatePartitionsResponseData response = new CreatePartitionsResponseData();
    for (List<ItemResult<String>> results : List.of(rejected, decided)) {
      for (ItemResult<String> result : results) {
        response
            .results()
            .add(
                new CreatePartitionsTopicResult()
                    .setName(result.key())
                    .setErrorCode(result.error().code())
                    .setErrorMessage(Stages.messageOf(result.error(), result.message())));
      }
    }
    return response;
  }

  private ItemResult<String> withoutAssignments(String name, int totalCount) {
    TopicImage topic = metadata.image().topic(name);
    int added = totalCount - (topic == null ? 0 : topic.partitions().size());
    return new ItemResult<>(
        name,
        Errors.INVALID_REPLICA_ASSIGNMENT,
        "Attempted to add "
            + added
            + " additional partition(s), but only 0 assignment(s) were specified.");
  }
}
