package io.milena.broker.transaction.api;

import io.milena.broker.Stages;
import io.milena.broker.coordinator.actor.TransactionMarker;
import io.milena.broker.transaction.DurabilityTag;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerPartitionResult;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerResult;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerTopicResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Handles WriteTxnMarkers. Transaction coordinators on other nodes use it to write markers to local
 * partitions, and administrators use it to abort hanging transactions (KIP-664).
 */
public final class WriteTxnMarkersHandler implements ApiHandler {

  private final PartitionMarkers markers;

  public WriteTxnMarkersHandler(PartitionMarkers markers) {
    this.markers = markers;
  }

  @Override
  public ApiKeys api() {
    return ApiKeys.WRITE_TXN_MARKERS;
  }

  @Override
  public short minVersion() {
    return 1;
  }

  @Override
  public short maxVersion() {
    return 2;
  }

  @Override
  public CompletionStage<? extends ApiMessage> handle(RequestContext context, ApiMessage message) {
    WriteTxnMarkersRequestData request = (WriteTxnMarkersRequestData) message;
    Errors denial =
        context.allowsOnCluster(AclOperation.ALTER)
            ? Errors.NONE
            : context.check(
                AclOperation.CLUSTER_ACTION, ResourceType.CLUSTER, Resource.CLUSTER_NAME);
    WriteTxnMarkersResponseData response = new WriteTxnMarkersResponseData();
    List<CompletableFuture<Void>> written = new ArrayList<>();
    for (WritableTxnMarker each : request.markers()) {
      TransactionMarker marker =
          new TransactionMarker(
              each.producerId(),
              each.producerEpoch(),
              each.transactionVersion(),
              each.coordinatorEpoch(),
              each.transactionResult(),
              DurabilityTag.isSet(each));
      WritableTxnMarkerResult result =
          new WritableTxnMarkerResult().setProducerId(each.producerId());
      response.markers().add(result);
      for (WritableTxnMarkerTopic topic : each.topics()) {
        WritableTxnMarkerTopicResult topicResult =
            new WritableTxnMarkerTopicResult().setName(topic.name());
        result.topics().add(topicResult);
        for (int index : topic.partitionIndexes()) {
          WritableTxnMarkerPartitionResult partition =
              new WritableTxnMarkerPartitionResult().setPartitionIndex(index);
          topicResult.partitions().add(partition);
          if (denial != Errors.NONE) {
            partition.setErrorCode(denial.code());
            continue;
          }
          written.add(
              markers
                  .write(new TopicPartition(topic.name(), index), marker)
                  .thenAccept(error -> partition.setErrorCode(error.code()))
                  .toCompletableFuture());
        }
      }
    }
    return Stages.all(written).thenApply(_ -> response);
  }
}
