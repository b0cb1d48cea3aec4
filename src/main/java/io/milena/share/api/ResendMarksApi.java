package io.milena.share.api;

import io.milena.broker.Stages;
import io.milena.broker.monitor.share.SkipCounts;
import io.milena.common.Backoff;
import io.milena.common.Clock;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import io.milena.network.handler.Caller;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import io.milena.share.ResendState;
import io.milena.share.ResendStep;
import io.milena.share.SharePartitionKey;
import io.milena.share.state.LogHistory;
import io.milena.share.state.ResendMarks;
import io.milena.share.state.ShareState;
import io.milena.share.state.ShareStateStore;
import io.milena.share.state.ShareStateWriter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Handles RESEND_MARKS on any node, which applies a {@link ResendStep}. A read needs DESCRIBE on
 * the topic, and a change needs WRITE. Both need DESCRIBE on the group, if there is one.
 */
public final class ResendMarksApi extends RpcHandler<ResendStep, ResendMarksApi.Response> {

  public static final Rpc<ResendStep, Response> RPC =
      Rpc.of(
          PrivateApiKeys.RESEND_MARKS,
          "RESEND_MARKS",
          AccessLevel.USER,
          ResendStep.class,
          Response.class);

  private static final int OFFSETS_MAX = 50_000;
  private static final int ATTEMPTS_MAX = 20;
  private static final Backoff BACKOFF = new Backoff(10, 500);
  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  /**
   * The result of a step.
   *
   * @param before the state that each offset had before it
   */
  public record Response(List<ResendState> before) {}

  private final Supplier<MetadataImage> images;
  private final ShareStateStore store;
  private final Clock clock;

  public ResendMarksApi(Supplier<MetadataImage> images, ShareStateStore store, Clock clock) {
    super(RPC);
    this.images = images;
    this.store = store;
    this.clock = clock;
  }

  @Override
  protected boolean hasLargeRequests() {
    return true;
  }

  @Override
  protected CompletionStage<Response> respond(ConnectionContext context, ResendStep step) {
    return apply((Caller) context, step).thenApply(Response::new);
  }

  /** Applies a step, and returns the state that each offset had before it. It does not block. */
  public CompletionStage<List<ResendState>> apply(Caller caller, ResendStep step) {
    boolean isRead = step.action() == ResendStep.Action.READ;
    caller.require(
        isRead ? AclOperation.DESCRIBE : AclOperation.WRITE, ResourceType.TOPIC, step.topic());
    if (!step.group().isEmpty()) {
      caller.require(AclOperation.DESCRIBE, ResourceType.GROUP, step.group());
    }
    TopicImage topic = images.get().topic(step.topic());
    if (topic == null || !topic.has(step.partition())) {
      throw Errors.UNKNOWN_TOPIC_OR_PARTITION.exception();
    }
    if (step.offsets().size() > OFFSETS_MAX
        || step.offsets().stream().anyMatch(offset -> offset < 0 || offset == Long.MAX_VALUE)) {
      throw Errors.INVALID_REQUEST.exception(
          "A request can have at most " + OFFSETS_MAX + " offsets, which must be valid.");
    }
    if (step.isOfLetters() && !step.group().isEmpty()) {
      throw Errors.INVALID_REQUEST.exception("The offsets of letters belong to no group.");
    }
    CompletableFuture<?> checked =
        isRead || step.group().isEmpty()
            ? CompletableFuture.completedFuture(null)
            : requireState(new SharePartitionKey(step.group(), topic.id(), step.partition()));
    return checked.thenCompose(_ -> attempt(ResendMarks.keyOf(step, topic.id()), step, 1));
  }

  /** Keeps a client from creating state under arbitrary group IDs. */
  private CompletableFuture<?> requireState(SharePartitionKey key) {
    return store
        .summary(key)
        .thenAccept(summary -> {
          if (summary.startOffset() == ShareState.NO_OFFSET) {
            throw Errors.GROUP_ID_NOT_FOUND.exception();
          }
        });
  }

  private CompletableFuture<List<ResendState>> attempt(
      SharePartitionKey key, ResendStep step, int attempts) {
    return store
        .read(key)
        .thenComposeAsync(stored -> {
          ResendMarks marks = ResendMarks.of(stored, step, clock.wallClockMs());
          if (marks.changes().isEmpty()) {
            return CompletableFuture.completedFuture(marks.before());
          }
          return stored.startOffset() == ShareState.NO_OFFSET
              ? store.initialize(key, 0, 0).thenCompose(_ -> write(key, step))
              : write(key, step);
        })
        .exceptionallyCompose(failure -> {
          if (Stages.errorOf(failure) != Errors.FENCED_STATE_EPOCH || attempts == ATTEMPTS_MAX) {
            return CompletableFuture.failedFuture(failure);
          }
          // Without jitter, two requests could keep fencing each other.
          long pauseMs = ThreadLocalRandom.current().nextLong(BACKOFF.delayMs(attempts));
          return CompletableFuture.completedFuture(attempts + 1)
              .thenComposeAsync(next -> attempt(key, step, next), clock.delayed(pauseMs));
        });
  }

  /** Opening the state fences all earlier writers, so the write fails if another has intervened. */
  private CompletableFuture<List<ResendState>> write(SharePartitionKey key, ResendStep step) {
    ShareStateWriter writer = store.writer(key, 0);
    CompletableFuture<List<ResendState>> written =
        writer
            .open(LogHistory.UNKNOWN)
            .thenComposeAsync(stored -> {
              ResendMarks marks = ResendMarks.of(stored, step, clock.wallClockMs());
              return writer
                  .write(0, marks.changes(), SkipCounts.NONE)
                  .thenApply(_ -> marks.before());
            });
    return clock.orTimeout(written, TIMEOUT).whenComplete((_, _) -> writer.close());
  }
}
