package io.milena.share.http;

import io.milena.broker.Stages;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.metadata.image.TopicImage;
import io.milena.share.Acknowledgement;
import io.milena.share.relay.RelayRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/**
 * Applies one decision to the jobs of several receipts. Each is sent to the leader of its
 * partition, and is retried while that leader is unavailable. A retry is safe, because a receipt
 * only ever applies to its own delivery.
 */
final class Acknowledgements {

  /** The {@code error_code} for a receipt whose job is not locked for it anymore. */
  static final int STALE_RECEIPT = 40901;

  private static final Duration UNAVAILABLE_MAX = Duration.ofSeconds(30);

  private final ShareHttpContext context;
  private final Exchange exchange;
  private final List<Receipt> receipts;
  private final LongFunction<Acknowledgement> decision;
  private final SortedMap<Integer, HttpFailure> failures = new ConcurrentSkipListMap<>();
  private final CompletableFuture<SortedMap<Integer, HttpFailure>> result =
      new CompletableFuture<>();
  private final long giveUpNanos;

  /**
   * Authorizes all receipts, before any of them takes effect.
   *
   * @param decision returns the acknowledgement of an offset
   */
  Acknowledgements(
      ShareHttpContext context,
      Exchange exchange,
      List<Receipt> receipts,
      LongFunction<Acknowledgement> decision) {
    receipts.forEach(each -> context.readable(exchange, each.partition().groupId(), each.topic()));
    this.context = context;
    this.exchange = exchange;
    this.receipts = receipts;
    this.decision = decision;
    this.giveUpNanos = context.node().clock().monotonicNanos() + UNAVAILABLE_MAX.toNanos();
  }

  /**
   * Returns the failures by the index of their receipt, once all other decisions are replicated.
   */
  CompletionStage<SortedMap<Integer, HttpFailure>> send() {
    attempt(IntStream.range(0, receipts.size()).boxed().toList());
    return result;
  }

  private void attempt(List<Integer> indexes) {
    Collection<Integer> again = new ConcurrentLinkedQueue<>();
    Map<Integer, List<Integer>> byLeader = new HashMap<>();
    for (int index : indexes) {
      Receipt receipt = receipts.get(index);
      OptionalInt leader =
          exchange
              .apis()
              .leader(new TopicPartition(receipt.topic(), receipt.partition().partition()));
      if (!hasTopic(receipt)) {
        failures.put(index, stale(receipt, "its topic has been deleted"));
      } else if (leader.isEmpty()) {
        onOutcome(index, new ApiError(Errors.LEADER_NOT_AVAILABLE), again);
      } else {
        byLeader.computeIfAbsent(leader.getAsInt(), _ -> new ArrayList<>()).add(index);
      }
    }
    List<CompletableFuture<Void>> calls = new ArrayList<>();
    byLeader.forEach((leader, ofLeader) -> calls.add(call(leader, ofLeader, again)));
    var _ =
        Stages.all(calls)
            .whenCompleteAsync(
                (_, failure) -> {
                  if (failure != null) {
                    result.completeExceptionally(failure);
                  } else if (again.isEmpty()) {
                    result.complete(failures);
                  } else {
                    exchange.apis().after(WaitingTakes.RETRY, () -> attempt(List.copyOf(again)));
                  }
                },
                context.executor());
  }

  /** The name was authorized, so the ID in the receipt must be that of the same topic. */
  private boolean hasTopic(Receipt receipt) {
    TopicImage topic = context.node().metadata().image().topic(receipt.topic());
    return topic != null && topic.id().equals(receipt.partition().topicId());
  }

  private CompletableFuture<Void> call(
      int leader, List<Integer> indexes, Collection<Integer> again) {
    List<RelayRequest.Decision> decisions =
        indexes.stream()
            .map(receipts::get)
            .map(receipt ->
                new RelayRequest.Decision(
                    receipt.partition(),
                    Receipt.holder(receipt.token(), exchange.client().principal()),
                    decision.apply(receipt.offset())))
            .toList();
    return context
        .relay()
        .acknowledge(leader, decisions)
        .exceptionally(
            failure -> Collections.nCopies(indexes.size(), ApiError.fromThrowable(failure)))
        .thenAccept(outcomes -> {
          for (int i = 0; i < indexes.size(); i++) {
            onOutcome(indexes.get(i), outcomes.get(i), again);
          }
        })
        .toCompletableFuture();
  }

  private void onOutcome(int index, ApiError outcome, Collection<Integer> again) {
    if (outcome.isSuccess()) {
      return;
    }
    // After a timeout the decision may be waiting for replication, and a retry would appear stale.
    if (outcome.error().exception() instanceof RetriableException
        && !outcome.is(Errors.REQUEST_TIMED_OUT)
        && context.node().clock().monotonicNanos() - giveUpNanos < 0) {
      again.add(index);
    } else if (outcome.is(Errors.INVALID_RECORD_STATE)) {
      failures.put(
          index,
          stale(
              receipts.get(index),
              "the job was already acknowledged, its lock has expired, the partition's leader or"
                  + " the group's settings have changed, or another user took it. For long jobs,"
                  + " renew the lock or raise share.record.lock.duration.ms"));
    } else {
      failures.put(index, HttpFailure.of(outcome.error(), outcome.messageWithFallback()));
    }
  }

  private static HttpFailure stale(Receipt receipt, String reason) {
    return new HttpFailure(
        409,
        STALE_RECEIPT,
        "the receipt for offset %d of %s-%d is stale: %s"
            .formatted(receipt.offset(), receipt.topic(), receipt.partition().partition(), reason));
  }
}
