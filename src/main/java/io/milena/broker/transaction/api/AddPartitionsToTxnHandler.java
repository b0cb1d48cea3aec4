package io.milena.broker.transaction.api;

import io.milena.broker.Stages;
import io.milena.broker.coordinator.actor.Coordinator;
import io.milena.broker.transaction.TransactionRequest;
import io.milena.broker.transaction.actor.TransactionCoordinator;
import io.milena.common.PartitionOrder;
import io.milena.common.protocol.KeyedLists;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.TopicImage;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopicCollection;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTransaction;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnPartitionResult;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnResult;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnTopicResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Handles AddPartitionsToTxn. Up to version 3, a client adds partitions to its transaction. From
 * version 4, the request comes from other nodes and can cover several transactions (KIP-890).
 */
public final class AddPartitionsToTxnHandler implements ApiHandler {

  private static final short FIRST_VERSION_OF_NODES = 4;
  private static final short FIRST_VERSION_WITH_FENCED = 2;

  private final TransactionCoordinator coordinator;
  private final MetadataService metadata;

  public AddPartitionsToTxnHandler(TransactionCoordinator coordinator, MetadataService metadata) {
    this.coordinator = coordinator;
    this.metadata = metadata;
  }

  @Override
  public ApiKeys api() {
    return ApiKeys.ADD_PARTITIONS_TO_TXN;
  }

  @Override
  public short minVersion() {
    return 0;
  }

  @Override
  public short maxVersion() {
    return 5;
  }

  @Override
  public CompletionStage<? extends ApiMessage> handle(RequestContext context, ApiMessage message) {
    AddPartitionsToTxnRequestData request = (AddPartitionsToTxnRequestData) message;
    short version = context.apiVersion();
    if (version < FIRST_VERSION_OF_NODES) {
      context.require(
          AclOperation.WRITE, ResourceType.TRANSACTIONAL_ID, request.v3AndBelowTransactionalId());
      return addOfClient(context, request, version);
    }
    context.requireOnCluster(AclOperation.CLUSTER_ACTION);
    return addOfNodes(request, version);
  }

  private CompletionStage<AddPartitionsToTxnResponseData> addOfClient(
      RequestContext context, AddPartitionsToTxnRequestData request, short version) {
    Set<TopicPartition> partitions = partitions(request.v3AndBelowTopics());
    TransactionRequest.AddPartitions requested =
        new TransactionRequest.AddPartitions(
            request.v3AndBelowTransactionalId(),
            request.v3AndBelowProducerId(),
            request.v3AndBelowProducerEpoch(),
            partitions,
            false,
            (short) 0);
    Function<String, Errors> permission =
        topic ->
            Topic.isInternal(topic)
                ? Errors.TOPIC_AUTHORIZATION_FAILED
                : context.check(AclOperation.WRITE, ResourceType.TOPIC, topic);
    return add(context.tenant(), requested, permission)
        .thenApply(added ->
            new AddPartitionsToTxnResponseData()
                .setResultsByTopicV3AndBelow(forVersion(added, version).topicResults()));
  }

  /** Adds all partitions, or none if one of them is unknown or not permitted. */
  private CompletionStage<AddPartitionsToTxnResult> add(
      String tenant,
      TransactionRequest.AddPartitions requested,
      Function<String, Errors> permission) {
    AddPartitionsToTxnResult rejected = requested.errorResponse(Errors.OPERATION_NOT_ATTEMPTED);
    boolean addable = true;
    for (AddPartitionsToTxnTopicResult topic : rejected.topicResults()) {
      TopicImage image = metadata.image().topic(topic.name());
      Errors error = permission.apply(topic.name());
      for (AddPartitionsToTxnPartitionResult each : topic.resultsByPartition()) {
        if (error != Errors.NONE) {
          each.setPartitionErrorCode(error.code());
          addable = false;
        } else if (image == null || !image.has(each.partitionIndex())) {
          each.setPartitionErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
          addable = false;
        }
      }
    }
    return addable
        ? coordinator.submit(tenant, requested)
        : CompletableFuture.completedFuture(rejected);
  }

  private CompletionStage<AddPartitionsToTxnResponseData> addOfNodes(
      AddPartitionsToTxnRequestData request, short version) {
    List<CompletableFuture<AddPartitionsToTxnResult>> results = new ArrayList<>();
    for (AddPartitionsToTxnTransaction each : request.transactions()) {
      results.add(
          add(
                  Coordinator.NODES,
                  new TransactionRequest.AddPartitions(
                      each.transactionalId(),
                      each.producerId(),
                      each.producerEpoch(),
                      partitions(each.topics()),
                      each.verifyOnly(),
                      (short) 2),
                  _ -> Errors.NONE)
              .toCompletableFuture());
    }
    return Stages.all(results)
        .thenApply(all -> {
          AddPartitionsToTxnResponseData response = new AddPartitionsToTxnResponseData();
          all.forEach(result ->
              KeyedLists.add(response.resultsByTransaction(), forVersion(result, version)));
          return response;
        });
  }

  private static Set<TopicPartition> partitions(AddPartitionsToTxnTopicCollection topics) {
    Set<TopicPartition> partitions = new TreeSet<>(PartitionOrder.BY_TOPIC);
    topics.forEach(topic ->
        topic
            .partitions()
            .forEach(index -> partitions.add(new TopicPartition(topic.name(), index))));
    return partitions;
  }

  /** Translates error codes that the request's version does not support. */
  private static AddPartitionsToTxnResult forVersion(
      AddPartitionsToTxnResult result, short version) {
    for (AddPartitionsToTxnTopicResult topic : result.topicResults()) {
      for (AddPartitionsToTxnPartitionResult each : topic.resultsByPartition()) {
        if (each.partitionErrorCode() == Errors.PRODUCER_FENCED.code()
            && version < FIRST_VERSION_WITH_FENCED) {
          each.setPartitionErrorCode(Errors.INVALID_PRODUCER_EPOCH.code());
        }
      }
    }
    return result;
  }
}
