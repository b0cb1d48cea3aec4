package io.milena.share.state.api;

import io.milena.broker.coordinator.actor.Coordinator;
import io.milena.broker.monitor.share.SkipCounts;
import io.milena.broker.peer.PeerCalls;
import io.milena.broker.peer.RequestBatcher;
import io.milena.common.Backoff;
import io.milena.common.Clock;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.share.SharePartitionKey;
import io.milena.share.state.LogHistory;
import io.milena.share.state.ShareState;
import io.milena.share.state.ShareStateRequest;
import io.milena.share.state.ShareStateResponse;
import io.milena.share.state.ShareStateStore;
import io.milena.share.state.ShareStateSummary;
import io.milena.share.state.ShareStateWriter;
import io.milena.share.state.StateRange;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to the local or a remote share state coordinator, and retries them. It creates
 * {@code __share_group_state} when a state is first initialized. This class is thread-safe.
 *
 * <p>Remote requests are batched for each replica set of that topic. A replica set whose followers
 * are slow therefore delays only its own partitions.
 */
public final class ShareStateClient implements ShareStateStore, AutoCloseable {

  private static final Duration PEER_TIMEOUT = Duration.ofSeconds(10);
  private static final long RETRY_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);
  private static final Backoff BACKOFF = new Backoff(10, 500);

  /** The level of the formats from which every coordinator stores the leader epoch of a write. */
  private static final int LATER_EPOCHS_LEVEL = 11;

  private final int nodeId;
  private final Coordinator coordinator;
  private final MetadataService metadata;
  private final PeerCalls peers;
  private final Clock clock;
  private final RequestBatcher<Lane, Item> batches =
      new RequestBatcher<>((lane, items) -> sendToNode(lane.node(), items));
  private volatile boolean isClosed;

  /** The requests that may share a batch. Those that need no flush do not wait for one. */
  private record Lane(int node, int replicaSetId, boolean requiresSync) {}

  private record Item(ShareStateRequest request, CompletableFuture<ShareStateResponse> response) {}

  public ShareStateClient(
      int nodeId, Coordinator coordinator, MetadataService metadata, PeerCalls peers, Clock clock) {
    this.nodeId = nodeId;
    this.coordinator = coordinator;
    this.metadata = metadata;
    this.peers = peers;
    this.clock = clock;
  }

  /** Returns this node's share state coordinator. */
  public Coordinator coordinator() {
    return coordinator;
  }

  @Override
  public ShareStateWriter writer(SharePartitionKey key, int leaderEpoch) {
    return new Writer(key, leaderEpoch);
  }

  @Override
  public CompletableFuture<ShareStateSummary> summary(SharePartitionKey key) {
    return call(new ShareStateRequest.Summarize(key), RETRY_NANOS_MAX)
        .thenApply(ShareStateResponse::summary);
  }

  @Override
  public CompletableFuture<ShareState> read(SharePartitionKey key) {
    return call(new ShareStateRequest.Read(key), RETRY_NANOS_MAX)
        .thenApply(ShareStateResponse::state);
  }

  @Override
  public CompletableFuture<Void> initialize(
      SharePartitionKey key, int stateEpoch, long startOffset) {
    return replace(key, stateEpoch, startOffset, true);
  }

  @Override
  public CompletableFuture<Void> reset(SharePartitionKey key, int stateEpoch, long startOffset) {
    return replace(key, stateEpoch, startOffset, false);
  }

  @Override
  public CompletableFuture<Void> delete(SharePartitionKey key, int stateEpoch) {
    return replace(key, stateEpoch, ShareState.NO_OFFSET, false);
  }

  private CompletableFuture<Void> replace(
      SharePartitionKey key, int stateEpoch, long startOffset, boolean keepsExisting) {
    MetadataImage image = metadata.image();
    if (image.topic(key.topicId()) == null) {
      return CompletableFuture.failedFuture(Errors.UNKNOWN_TOPIC_ID.exception());
    }
    ShareStateRequest request =
        new ShareStateRequest.Replace(
            key, stateEpoch, startOffset, keepsExisting, image.appliedIndex());
    return call(request, RETRY_NANOS_MAX).thenAccept(_ -> {});
  }

  /** Stops retrying. */
  @Override
  public void close() {
    isClosed = true;
  }

  /** Retries a request until it has a final outcome, the time is up, or the future is cancelled. */
  private CompletableFuture<ShareStateResponse> call(ShareStateRequest request, long retryNanos) {
    CompletableFuture<ShareStateResponse> result = new CompletableFuture<>();
    attempt(request, result, clock.monotonicNanos(), retryNanos, BACKOFF.initialMs());
    return result;
  }

  private void attempt(
      ShareStateRequest request,
      CompletableFuture<ShareStateResponse> result,
      long startNanos,
      long retryNanos,
      long pauseMs) {
    if (result.isDone()) {
      return;
    }
    var _ =
        send(request)
            .thenAccept(response -> {
              Errors error = response.error();
              if (error == Errors.NONE) {
                result.complete(response);
              } else if (isFinal(error)
                  || isClosed
                  || clock.monotonicNanos() - startNanos >= retryNanos) {
                result.completeExceptionally(
                    error.exception(
                        "The share state request for " + request.key() + " failed with " + error));
              } else {
                clock
                    .delayed(pauseMs)
                    .execute(() ->
                        attempt(request, result, startNanos, retryNanos, BACKOFF.nextMs(pauseMs)));
              }
            });
  }

  private static boolean isFinal(Errors error) {
    return switch (error) {
      case FENCED_LEADER_EPOCH,
          FENCED_STATE_EPOCH,
          GROUP_ID_NOT_FOUND,
          POLICY_VIOLATION,
          UNSUPPORTED_VERSION,
          UNKNOWN_SERVER_ERROR ->
          true;
      default -> false;
    };
  }

  /** Makes one attempt, which never completes exceptionally. */
  private CompletionStage<ShareStateResponse> send(ShareStateRequest request) {
    MetadataImage image = metadata.image();
    TopicImage topic = image.topic(Topic.SHARE_GROUP_STATE_TOPIC_NAME);
    int partition = coordinator.topic().partitionOf(request.key());
    if (topic == null || !topic.has(partition)) {
      return sendWithoutTopic(request);
    }
    ReplicaSetImage set = image.replicaSetOf(topic.partitions().get(partition));
    if (set.leader() == nodeId) {
      return coordinator.submit(request);
    }
    if (set.leader() == ReplicaSetImage.NO_LEADER) {
      return respond(Errors.COORDINATOR_NOT_AVAILABLE);
    }

    Item item = new Item(request, new CompletableFuture<>());
    switch (request) {
      case ShareStateRequest.Open _, ShareStateRequest.Read _ -> {
        var _ = sendToNode(set.leader(), List.of(item)); // Its response can fill a frame.
      }
      case ShareStateRequest.Write write ->
          batches.send(new Lane(set.leader(), set.id(), write.requiresSync()), item);
      case ShareStateRequest.Replace _ ->
          batches.send(new Lane(set.leader(), set.id(), true), item);
      case ShareStateRequest.Summarize _ ->
          batches.send(new Lane(set.leader(), set.id(), false), item);
    }
    return item.response();
  }

  private CompletionStage<ShareStateResponse> sendWithoutTopic(ShareStateRequest request) {
    return switch (request) {
      case ShareStateRequest.Summarize _, ShareStateRequest.Read _ -> respond(Errors.NONE);
      case ShareStateRequest.Open _ -> respond(Errors.GROUP_ID_NOT_FOUND);
      case ShareStateRequest.Write _ -> respond(Errors.FENCED_STATE_EPOCH);
      case ShareStateRequest.Replace _ ->
          coordinator.topic().create().thenCompose(_ -> respond(Errors.COORDINATOR_NOT_AVAILABLE));
    };
  }

  private static CompletionStage<ShareStateResponse> respond(Errors error) {
    return CompletableFuture.completedFuture(ShareStateResponse.of(error));
  }

  private CompletionStage<?> sendToNode(int node, List<Item> items) {
    var request = new ShareStateApi.Request(items.stream().map(Item::request).toList());
    return peers
        .call(node, ShareStateApi.RPC, request, PEER_TIMEOUT)
        .thenApply(
            response -> response.results().stream().map(ShareStateApi.Result::toResponse).toList())
        .whenComplete((responses, failure) -> {
          for (int i = 0; i < items.size(); i++) {
            boolean hasResponse = failure == null && i < responses.size();
            items
                .get(i)
                .response()
                .complete(
                    hasResponse
                        ? responses.get(i)
                        : ShareStateResponse.of(Errors.NETWORK_EXCEPTION));
          }
        });
  }

  private final class Writer implements ShareStateWriter {

    private final SharePartitionKey key;
    private int leaderEpoch;
    private volatile @Nullable ShareStateResponse opened;
    private CompletableFuture<?> last = CompletableFuture.completedFuture(null);
    private long sequence;
    private boolean isWriterClosed;
    private boolean requiresSync;

    /** The metadata index from which {@link #requiresSync} was derived. */
    private long durabilityIndex = Long.MIN_VALUE;

    Writer(SharePartitionKey key, int leaderEpoch) {
      this.key = key;
      this.leaderEpoch = leaderEpoch;
    }

    @Override
    public synchronized CompletableFuture<ShareState> open(LogHistory log) {
      return start(new ShareStateRequest.Open(key, leaderEpoch, log))
          .thenApply(response -> {
            opened =
                new ShareStateResponse(
                    Errors.NONE, response.summary(), response.writerEpoch(), List.of());
            return response.state();
          });
    }

    @Override
    public synchronized boolean continueIn(int laterEpoch) {
      if (ClusterFeatures.formats(metadata.image()) < LATER_EPOCHS_LEVEL) {
        return false;
      }
      leaderEpoch = laterEpoch;
      return true;
    }

    @Override
    public synchronized CompletableFuture<Void> write(
        long startOffset, List<StateRange> ranges, SkipCounts skipped) {
      ShareStateResponse state = Objects.requireNonNull(opened, "the writer is not open");
      refreshDurability();
      return start(
              new ShareStateRequest.Write(
                  key,
                  leaderEpoch,
                  state.summary().stateEpoch(),
                  state.writerEpoch(),
                  ++sequence,
                  startOffset,
                  List.copyOf(ranges),
                  skipped,
                  requiresSync))
          .thenAccept(_ -> {});
    }

    private void refreshDurability() {
      MetadataImage image = metadata.image();
      if (image.appliedIndex() != durabilityIndex) {
        TopicImage topic = image.topic(key.topicId());
        requiresSync = topic != null && EffectiveConfigs.isFsyncOnAnyNode(image, topic.name());
        durabilityIndex = image.appliedIndex();
      }
    }

    private CompletableFuture<ShareStateResponse> start(ShareStateRequest request) {
      if (isWriterClosed || !last.isDone()) {
        throw new IllegalStateException(
            "The writer of " + key + " is closed or has a call in flight");
      }
      CompletableFuture<ShareStateResponse> response = call(request, Long.MAX_VALUE);
      last = response;
      return response;
    }

    @Override
    public synchronized void close() {
      isWriterClosed = true;
      last.cancel(false);
    }
  }
}
