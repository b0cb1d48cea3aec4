package io.milena.http.produce;

import io.milena.common.protocol.KeyedLists;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.HttpNode;
import io.milena.http.KafkaApis;
import io.milena.metadata.config.LinkedNames;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/** Resolves and authorizes the topic names in requests. */
public final class Topics {

  private final HttpNode node;

  public Topics(HttpNode node) {
    this.node = node;
  }

  /**
   * Returns an existing topic that the client may describe.
   *
   * @param code the {@code error_code} to return if the topic does not exist
   */
  public TopicImage toDescribe(Exchange exchange, String name, int code) {
    exchange.client().require(AclOperation.DESCRIBE, ResourceType.TOPIC, name);
    return present(name, code);
  }

  private TopicImage present(String name, int code) {
    TopicImage topic = node.metadata().image().topic(name);
    if (topic == null) {
      throw new HttpFailure(404, code, "Topic not found: " + name);
    }
    return topic;
  }

  /**
   * Checks that the client may write to a topic, and that it exists or can be auto-created.
   *
   * @param code the {@code error_code} to return if the topic does not exist
   */
  public void checkWritable(Exchange exchange, String name, int code) {
    exchange.client().require(AclOperation.WRITE, ResourceType.TOPIC, name);
    MetadataImage image = node.metadata().image();
    if (image.topic(name) != null) {
      return;
    }
    if (!node.identity().flag(image, "auto.create.topics.enable")) {
      var _ = present(name, code);
    }
    if (LinkedNames.reserved(image).test(name)) {
      throw new HttpFailure(404, code, LinkedNames.whyReserved(name));
    }
  }

  /**
   * Returns the topic to write to, auto-creating it if the node does so for Kafka producers.
   *
   * @param code the {@code error_code} to return if the topic does not exist and is not created
   */
  public CompletionStage<TopicImage> toWrite(Exchange exchange, String name, int code) {
    checkWritable(exchange, name, code);
    TopicImage present = node.metadata().image().topic(name);
    if (present != null) {
      return CompletableFuture.completedFuture(present);
    }
    // A Metadata request would create the topic despite the quota and throttle the connection
    // instead, but this call has no Kafka connection.
    if (!node.quotas().admitsMutations(exchange.client().principal().getName(), 0, true)) {
      throw HttpFailure.of(
          Errors.THROTTLING_QUOTA_EXCEEDED,
          "controller_mutation_rate does not allow creating %s now: try again later"
              .formatted(name));
    }
    MetadataRequestData request =
        new MetadataRequestData()
            .setAllowAutoTopicCreation(true)
            .setTopics(List.of(new MetadataRequestData.MetadataRequestTopic().setName(name)));
    KafkaApis apis = exchange.apis();
    return apis.retrying(() ->
        apis.call(ApiKeys.METADATA, request, MetadataResponseData.class)
            .thenCompose(response -> {
              Errors error = Errors.forCode(response.topics().iterator().next().errorCode());
              return error == Errors.NONE || node.metadata().image().topic(name) != null
                  ? CompletableFuture.completedFuture(present(name, code))
                  : creationFailure(apis, name, error);
            }));
  }

  /**
   * Gets the failure reason from CreateTopics, because a Metadata response has no error message.
   */
  private static CompletionStage<TopicImage> creationFailure(
      KafkaApis apis, String name, Errors error) {
    CreateTopicsRequestData request = new CreateTopicsRequestData().setValidateOnly(true);
    KeyedLists.add(
        request.topics(),
        new CreateTopicsRequestData.CreatableTopic()
            .setName(name)
            .setNumPartitions(-1)
            .setReplicationFactor((short) -1));
    return apis.call(ApiKeys.CREATE_TOPICS, request, CreateTopicsResponseData.class)
        .thenApply(response -> {
          String reason = response.topics().iterator().next().errorMessage();
          throw HttpFailure.of(
              error,
              "topic %s cannot be created: %s"
                  .formatted(name, reason == null ? error.message() : reason));
        });
  }
}
