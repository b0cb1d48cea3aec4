package io.milena.http;

import akka.http.javadsl.model.HttpResponse;
import akka.http.javadsl.model.headers.RawHeader;
import io.milena.http.peer.HttpAddresses;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaRole;
import io.milena.storage.segment.CorruptSegmentException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/** Locates the files of a partition, on this node or on another. */
public final class Partitions {

  private final HttpNode node;
  private final HttpAddresses addresses;

  public Partitions(HttpNode node, HttpAddresses addresses) {
    this.node = node;
    this.addresses = addresses;
  }

  /** Builds a response from a local replica. */
  @FunctionalInterface
  public interface Reading {
    HttpResponse of(Replica replica) throws Exception;
  }

  /**
   * Serves a request from the local replica, whether it is the leader or a follower. Without a
   * readable one, it redirects the client to another replica, preferably the leader.
   */
  public CompletionStage<HttpResponse> read(
      Exchange exchange, String topic, int partition, Reading reading) throws Exception {
    exchange.client().require(AclOperation.READ, ResourceType.TOPIC, topic);
    Replica replica = node.replicas().find(new TopicPartition(topic, partition));
    String problem = replica == null ? null : unreadableReason(replica);
    if (replica != null && problem == null) {
      try {
        return Responses.now(reading.of(replica));
      } catch (CorruptSegmentException corrupt) {
        String found = "the log of " + replica.partition() + " is corrupt: " + corrupt.getMessage();
        throw replica.onCorruptRead(corrupt.offset())
            ? new HttpFailure(503, 503, found + ". It is being repaired; retry the request")
            : HttpFailure.of(Errors.CORRUPT_MESSAGE, found + ". No other replica can repair it");
      }
    }
    List<Integer> others = others(topic, partition);
    return addresses
        .firstOf(others)
        .thenApply(found ->
            found
                .map(address -> redirect(exchange, address))
                .orElseThrow(() ->
                    HttpFailure.of(
                        Errors.LEADER_NOT_AVAILABLE,
                        problem != null
                            ? problem
                            : "%s-%d is on nodes %s, none of which serves HTTP now"
                                .formatted(topic, partition, others))));
  }

  /** Returns why a replica cannot be read, or null if it can. */
  private static @Nullable String unreadableReason(Replica replica) {
    if (replica.view().role() == ReplicaRole.OFFLINE) {
      return "the log of " + replica.partition() + " is offline on this node";
    }
    return replica.opened().toCompletableFuture().isDone()
        ? null
        : "the log of " + replica.partition() + " is being opened";
  }

  private List<Integer> others(String topic, int partition) {
    MetadataImage image = node.metadata().image();
    TopicImage known = image.topic(topic);
    if (known == null) {
      throw HttpFailure.of(Errors.UNKNOWN_TOPIC_OR_PARTITION, "there is no topic " + topic);
    }
    if (partition < 0 || partition >= known.partitions().size()) {
      throw HttpFailure.of(
          Errors.UNKNOWN_TOPIC_OR_PARTITION,
          "topic %s has partitions 0 to %d and no partition %d"
              .formatted(topic, known.partitions().size() - 1, partition));
    }
    ReplicaSetImage set = image.replicaSetOf(known.partitions().get(partition));
    List<Integer> others = new ArrayList<>();
    if (set.leader() != ReplicaSetImage.NO_LEADER) {
      others.add(set.leader());
    }
    others.addAll(set.isr());
    return others.stream().distinct().filter(id -> id != node.identity().nodeId()).toList();
  }

  /** Returns a 307 redirect, which preserves the method, headers and range. */
  private static HttpResponse redirect(Exchange exchange, String address) {
    String query = exchange.request().getUri().rawQueryString().map(raw -> "?" + raw).orElse("");
    return HttpResponse.create()
        .withStatus(307)
        .addHeader(
            RawHeader.create(
                "Location", address + exchange.request().getUri().getPathString() + query));
  }
}
