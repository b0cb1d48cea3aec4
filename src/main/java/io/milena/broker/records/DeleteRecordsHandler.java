package io.milena.broker.records;

import io.milena.broker.AuditLog;
import io.milena.broker.LeaderLookup;
import io.milena.broker.Stages;
import io.milena.broker.TopicLists;
import io.milena.common.protocol.KeyedLists;
import io.milena.metadata.image.TopicImage;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsTopicResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/** Handles DeleteRecords, which advances the log start offset of partitions. */
public final class DeleteRecordsHandler implements ApiHandler {

  private static final long NO_OFFSET = -1;

  private final LeaderLookup lookup;

  public DeleteRecordsHandler(LeaderLookup lookup) {
    this.lookup = lookup;
  }

  @Override
  public ApiKeys api() {
    return ApiKeys.DELETE_RECORDS;
  }

  @Override
  public short minVersion() {
    return 0;
  }

  @Override
  public short maxVersion() {
    return 2;
  }

  @Override
  public CompletionStage<? extends ApiMessage> handle(RequestContext context, ApiMessage message) {
    DeleteRecordsRequestData request = (DeleteRecordsRequestData) message;
    request.setTopics(
        TopicLists.once(
            request.topics(),
            DeleteRecordsTopic::name,
            topic -> topic.partitions(),
            (topic, all) -> topic.setPartitions(all)));
    return lookup
        .whenLeading(
            context,
            request.topics().stream()
                .flatMap(topic ->
                    topic.partitions().stream()
                        .map(requested ->
                            new TopicPartition(topic.name(), requested.partitionIndex()))))
        .thenCompose(_ -> delete(context, request));
  }

  private CompletionStage<DeleteRecordsResponseData> delete(
      RequestContext context, DeleteRecordsRequestData request) {
    DeleteRecordsResponseData response = new DeleteRecordsResponseData();
    List<CompletableFuture<?>> pending = new ArrayList<>();
    List<CompletableFuture<Optional<String>>> ranges = new ArrayList<>();
    for (DeleteRecordsTopic topic : request.topics()) {
      DeleteRecordsTopicResult topicResult = new DeleteRecordsTopicResult().setName(topic.name());
      KeyedLists.add(response.topics(), topicResult);
      Errors error = context.check(AclOperation.DELETE, ResourceType.TOPIC, topic.name());
      for (DeleteRecordsPartition partition : topic.partitions()) {
        DeleteRecordsPartitionResult result =
            new DeleteRecordsPartitionResult()
                .setPartitionIndex(partition.partitionIndex())
                .setLowWatermark(NO_OFFSET);
        KeyedLists.add(topicResult.partitions(), result);
        if (error == Errors.NONE) {
          pending.add(
              delete(
                  context,
                  topic.name(),
                  partition,
                  Math.max(0, request.timeoutMs()),
                  result,
                  ranges));
        } else {
          result.setErrorCode(error.code());
        }
      }
    }
    Stages.all(ranges)
        .thenAccept(all ->
            AuditLog.changed(
                context, "deleted records", all.stream().flatMap(Optional::stream).toList()));
    return CompletableFuture.allOf(pending.toArray(CompletableFuture[]::new))
        .thenApply(_ -> response);
  }

  /** Deletes records of a partition, and adds their range for the audit log to {@code ranges}. */
  private CompletableFuture<Void> delete(
      RequestContext context,
      String topic,
      DeleteRecordsPartition partition,
      int timeoutMs,
      DeleteRecordsPartitionResult result,
      List<CompletableFuture<Optional<String>>> ranges) {
    Replica replica = lookup.find(topic, partition.partitionIndex());
    ReplicaView view = replica == null ? null : replica.view();
    Errors error = lookup.check(topic, partition.partitionIndex(), replica, view, -1);
    TopicImage image = lookup.image().topic(topic);
    if (error == Errors.NONE && image != null && image.internal()) {
      error = Errors.INVALID_TOPIC_EXCEPTION;
    }
    if (error != Errors.NONE || replica == null) {
      result.setErrorCode(error.code());
      return CompletableFuture.completedFuture(null);
    }
    long before = replica.clientView().log().logStartOffset();
    CompletionStage<Deleted> deleted =
        replica
            .deleteRecords(partition.offset())
            .handle((lowWatermark, failure) ->
                failure == null
                    ? new Deleted(Errors.NONE, lowWatermark)
                    : new Deleted(Stages.errorOf(failure), NO_OFFSET));
    ranges.add(deleted.thenApply(_ -> deletedSince(replica, before)).toCompletableFuture());
    // The request can time out waiting for the ISR, but the records are still deleted.
    return Stages.within(
            context, timeoutMs, deleted, () -> new Deleted(Errors.REQUEST_TIMED_OUT, NO_OFFSET))
        .thenAccept(deletion ->
            result.setErrorCode(deletion.error().code()).setLowWatermark(deletion.lowWatermark()))
        .toCompletableFuture();
  }

  /** Checks the log, because a request can also fail after the leader has deleted the records. */
  private static Optional<String> deletedSince(Replica replica, long previousStart) {
    long start = replica.clientView().log().logStartOffset();
    return start > previousStart
        ? Optional.of(
            "offsets %d to %d of %s".formatted(previousStart, start - 1, replica.partition()))
        : Optional.empty();
  }

  private record Deleted(Errors error, long lowWatermark) {}
}
