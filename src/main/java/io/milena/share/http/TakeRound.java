package io.milena.share.http;

import io.milena.broker.Stages;
import io.milena.http.Client;
import io.milena.http.HttpFailure;
import io.milena.http.KafkaApis;
import io.milena.http.view.RecordsBody;
import io.milena.metadata.image.TopicImage;
import io.milena.share.AcquireLimits;
import io.milena.share.relay.GroupTopic;
import io.milena.share.relay.RelayRequest;
import io.milena.share.relay.ShareRelayApi;
import io.milena.share.relay.TakeResult;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/**
 * One attempt to take jobs, which does not wait for any. It calls the leaders of a topic one after
 * another until it has enough, so it never locks more jobs than the worker has requested.
 */
final class TakeRound {

  /** The total size of the jobs of one take. The first job may exceed it. */
  static final int BYTES_MAX = 1024 * 1024;

  private final ShareRelayApi relay;
  private final KafkaApis apis;
  private final Executor executor;
  private final GroupTopic groupTopic;
  private final Uuid token = Uuid.randomUuid();
  private final String holder;
  private final RecordsBody body;
  private final Map<Integer, List<Integer>> partitionsByLeader = new LinkedHashMap<>();
  private final Map<Integer, TakeResult> resultsByLeader = new LinkedHashMap<>();
  private AcquireLimits limits;
  private ApiError error = ApiError.NONE;

  /**
   * @param apis the Kafka APIs as the worker
   */
  TakeRound(
      ShareRelayApi relay,
      KafkaApis apis,
      Executor executor,
      GroupTopic groupTopic,
      int limit,
      RecordsBody body) {
    this.body = body;
    this.relay = relay;
    this.apis = apis;
    this.executor = executor;
    this.groupTopic = groupTopic;
    this.holder = Receipt.holder(token, apis.client().principal());
    this.limits = AcquireLimits.of(limit, BYTES_MAX, true);
  }

  /** Runs this round, starting at a partition. The stage completes on the executor. */
  CompletionStage<Void> run(TopicImage topic, int firstPartition) {
    int count = topic.partitions().size();
    for (int i = 0; i < count; i++) {
      TopicPartition partition = new TopicPartition(topic.name(), (firstPartition + i) % count);
      OptionalInt leader = apis.leader(partition);
      if (leader.isEmpty()) {
        onError(new ApiError(Errors.LEADER_NOT_AVAILABLE, partition + " has no leader."));
      } else {
        partitionsByLeader
            .computeIfAbsent(leader.getAsInt(), _ -> new ArrayList<>())
            .add(partition.partition());
      }
    }
    return callNext(partitionsByLeader.entrySet().iterator());
  }

  private CompletionStage<Void> callNext(Iterator<Map.Entry<Integer, List<Integer>>> leaders) {
    if (!leaders.hasNext() || limits.isExhausted()) {
      return CompletableFuture.completedFuture(null);
    }
    Map.Entry<Integer, List<Integer>> leader = leaders.next();
    Client client = apis.client();
    RelayRequest.Take request =
        new RelayRequest.Take(
            groupTopic,
            leader.getValue(),
            holder,
            limits,
            apis.nodeId(),
            client.principal().getName(),
            client.clientAddress().getAddress());
    return relay
        .take(leader.getKey(), request)
        .thenApply(this::hold)
        .exceptionally(failure -> {
          var _ = giveBack(leader.getKey(), leader.getValue());
          if (failure.getCause() instanceof HttpFailure noMemory) {
            var _ = giveBack();
            throw noMemory;
          }
          return TakeResult.failed(request.limits(), ApiError.fromThrowable(failure));
        })
        .thenComposeAsync(
            result -> {
              limits = result.remaining();
              onError(result.error());
              if (!result.partitions().isEmpty()) {
                resultsByLeader.put(leader.getKey(), result);
              }
              return callNext(leaders);
            },
            executor);
  }

  /** Counts the batches of a response, or fails with 503 if there is no memory for them. */
  private TakeResult hold(TakeResult result) {
    long sizeBytes =
        result.partitions().stream().mapToLong(each -> each.records().sizeInBytes()).sum();
    body.reserve(sizeBytes);
    return result;
  }

  private void onError(ApiError latest) {
    if (latest.isFailure() && !isRejected()) {
      error = latest;
    }
  }

  /** Returns the token of the receipts. */
  Uuid token() {
    return token;
  }

  /** Returns the responses that have jobs. */
  List<TakeResult> results() {
    return List.copyOf(resultsByLeader.values());
  }

  boolean hasRecords() {
    return !resultsByLeader.isEmpty();
  }

  /** Returns why a partition could not be read, or NONE. */
  ApiError error() {
    return error;
  }

  /** Returns whether there is an error that another round would have too. */
  boolean isRejected() {
    return error.isFailure() && !(error.error().exception() instanceof RetriableException);
  }

  /** Unlocks the jobs without counting an attempt, because the worker will not receive them. */
  CompletionStage<?> giveBack() {
    List<CompletableFuture<Void>> calls = new ArrayList<>();
    resultsByLeader.forEach((leader, result) ->
        calls.add(
            giveBack(
                leader, result.partitions().stream().map(TakeResult.Locked::partition).toList())));
    return Stages.all(calls);
  }

  private CompletableFuture<Void> giveBack(int leader, List<Integer> partitions) {
    return relay
        .giveBack(leader, new RelayRequest.GiveBack(groupTopic, partitions, holder))
        .toCompletableFuture();
  }
}
