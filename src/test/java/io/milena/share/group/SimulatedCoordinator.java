package io.milena.share.group;

import io.milena.broker.coordinator.CoordinatorRecord;
import io.milena.broker.coordinator.CoordinatorStateMachine;
import io.milena.broker.coordinator.Effects;
import io.milena.broker.coordinator.Moment;
import io.milena.broker.group.Group;
import io.milena.broker.group.GroupConfig;
import io.milena.broker.group.GroupEnvironment;
import io.milena.broker.group.GroupKind;
import io.milena.broker.group.GroupRequest;
import io.milena.metadata.config.group.EffectiveGroupConfig;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.TopicImage;
import io.milena.metadata.image.TopicsImage;
import io.milena.node.Features;
import io.milena.share.SharePartitionKey;
import io.milena.share.state.ShareState;
import io.milena.share.state.ShareStateKind;
import io.milena.share.state.ShareStateRequest;
import io.milena.share.state.ShareStateResponse;
import io.milena.share.state.ShareStateSummary;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePVector;

/**
 * Runs a real share group and the real share state rules in virtual time. While faults are enabled,
 * appends fail, state changes fail or arrive late, and a move can lose unreplicated records.
 */
final class SimulatedCoordinator {

  static final String GROUP = "g";

  /** A defect that breaks one of the guarantees on which the group relies. */
  enum Bug {
    NONE,
    FAILED_CHANGES_REPORTED_AS_SUCCESS,
    STATE_EPOCH_IGNORED,
    RESPONSE_BEFORE_REPLICATION,
    ADDED_PARTITIONS_START_AT_LATEST
  }

  private record Event(long atMs, long sequence, Runnable action) {}

  private record Stored(ByteBuffer key, @Nullable ByteBuffer value) {}

  boolean hasFaults;

  /** The members whose locks the group has released. */
  final List<String> released = new ArrayList<>();

  private final Random random;
  private final Bug bug;
  private final GroupKind kind;
  private final ShareStateKind stateKind;
  private final PriorityQueue<Event> events =
      new PriorityQueue<>(Comparator.comparingLong(Event::atMs).thenComparingLong(Event::sequence));
  private final List<List<Stored>> log = new ArrayList<>();
  private final Map<SharePartitionKey, CoordinatorStateMachine> states = new HashMap<>();
  private final Map<Long, Consumer<@Nullable Object>> pending = new LinkedHashMap<>();
  private MetadataImage image = MetadataImage.EMPTY;
  private Group group;
  private int replicatedBatches;
  private long nowMs = 1;
  private long sequence;
  private long armedForMs = Long.MAX_VALUE;

  SimulatedCoordinator(Random random, Bug bug, Map<String, String> nodeSettings) {
    this.random = random;
    this.bug = bug;
    EffectiveGroupConfig config = EffectiveGroupConfig.of(Map.of(), nodeSettings);
    kind =
        new GroupKind(
            new GroupEnvironment(
                GroupConfig.DEFAULT,
                () -> image,
                _ -> config,
                _ -> new CompletableFuture<>(),
                (_, _) -> {},
                (_, _) -> false),
            Features.groupTypes(Features.ALL));
    stateKind = new ShareStateKind(kind.settings(), () -> image);
    group = kind.create(GROUP);
  }

  // ---- time

  long nowMs() {
    return nowMs;
  }

  private Moment now() {
    return new Moment(nowMs, nowMs);
  }

  void after(long delayMs, Runnable action) {
    events.add(new Event(nowMs + delayMs, sequence++, action));
  }

  void runFor(long durationMs) {
    long endMs = nowMs + durationMs;
    while (!events.isEmpty() && events.element().atMs() <= endMs) {
      Event event = events.remove();
      nowMs = event.atMs();
      event.action().run();
    }
    nowMs = endMs;
  }

  boolean fails(int percent) {
    return hasFaults && random.nextInt(100) < percent;
  }

  // ---- topics

  MetadataImage image() {
    return image;
  }

  /** Creates a topic or changes its number of partitions. A count of 0 deletes it. */
  void setTopic(String name, int partitionCount) {
    TopicImage old = image.topic(name);
    TopicImage topic =
        new TopicImage(
            name,
            old == null ? new Uuid(random.nextLong(), random.nextLong()) : old.id(),
            TreePVector.from(
                IntStream.range(0, partitionCount)
                    .mapToObj(i -> new PartitionImage(i, 0))
                    .toList()),
            false);
    TopicsImage topics =
        partitionCount == 0 ? image.topics().minus(topic) : image.topics().plus(topic);
    image =
        new MetadataImage(
            0,
            image.clusterId(),
            image.registrations(),
            topics,
            image.replicaSets(),
            image.configs(),
            image.features(),
            image.security(),
            image.balance(),
            image.next());
  }

  // ---- the group

  @SuppressWarnings("unchecked") // a group returns the request's response type
  <R extends Message> void submit(GroupRequest<R> request, Consumer<R> onResponse) {
    long requestId = sequence++;
    pending.put(
        requestId,
        response ->
            onResponse.accept(
                response == null ? request.errorResponse(Errors.NOT_COORDINATOR) : (R) response));
    run(group.handle(requestId, request, now()));
  }

  int pendingRequests() {
    return pending.size();
  }

  /** Loads the group on another node, from a log that may be truncated and compacted. */
  void move() {
    log.subList(random.nextInt(replicatedBatches, log.size() + 1), log.size()).clear();
    Map<ByteBuffer, Stored> compacted = new LinkedHashMap<>();
    int cleanBatches = random.nextInt(replicatedBatches + 1);
    for (Stored record : log.subList(0, cleanBatches).stream().flatMap(List::stream).toList()) {
      compacted.remove(record.key());
      compacted.put(record.key(), record);
    }
    List<Stored> records = new ArrayList<>(compacted.values());
    log.subList(cleanBatches, log.size()).forEach(records::addAll);
    replicatedBatches = bug == Bug.RESPONSE_BEFORE_REPLICATION ? replicatedBatches : log.size();

    group = kind.create(GROUP);
    records.forEach(it -> group.replay(kind.decode(it.key(), it.value())));
    List<Consumer<@Nullable Object>> rejected = List.copyOf(pending.values());
    pending.clear();
    armedForMs = Long.MAX_VALUE;
    run(group.resume(now()));
    rejected.forEach(it -> it.accept(null));
  }

  @SuppressWarnings("ReferenceEquality") // each load creates a new instance
  private Runnable unlessMoved(Runnable action) {
    Group owner = group;
    return () -> {
      if (group == owner) {
        action.run();
      }
    };
  }

  private void run(Effects effects) {
    group.checkInvariants();
    effects.appends().forEach(this::append);
    for (var task : effects.tasks()) {
      if (task instanceof ReleaseLocks expiry) {
        released.addAll(expiry.memberIds());
      } else {
        start((StateTask) task);
      }
    }
    for (Effects.Reply reply : effects.replies()) {
      Consumer<@Nullable Object> client = pending.remove(reply.requestId());
      if (client == null) {
        throw new AssertionError("a second response: " + reply);
      }
      client.accept(reply.response());
    }
    if (group.wakeAtMs() < armedForMs) {
      armedForMs = group.wakeAtMs();
      after(
          Math.max(1, armedForMs - nowMs),
          unlessMoved(() -> {
            if (nowMs >= armedForMs) {
              armedForMs = Long.MAX_VALUE;
              run(group.onTimer(now()));
            }
          }));
    }
  }

  private void append(Effects.Append append) {
    Errors error =
        fails(4) ? Errors.NOT_ENOUGH_REPLICAS : fails(4) ? Errors.REQUEST_TIMED_OUT : Errors.NONE;
    if (error != Errors.NOT_ENOUGH_REPLICAS) {
      List<Stored> batch = new ArrayList<>();
      for (CoordinatorRecord record : append.records()) {
        batch.add(new Stored(kind.encodeKey(record), kind.encodeValue(record)));
      }
      log.add(batch);
    }
    int end = log.size();
    after(
        1 + random.nextInt(hasFaults ? 150 : 5),
        unlessMoved(() -> {
          if (error == Errors.NONE) {
            int lag = bug == Bug.RESPONSE_BEFORE_REPLICATION ? 3 : 0;
            replicatedBatches = Math.max(replicatedBatches, end - lag);
          }
          run(group.appended(append.appendId(), error, now()));
        }));
  }

  // ---- share state

  /** The changes take effect even if the group has moved meanwhile. */
  private void start(StateTask task) {
    AtomicReference<StateTask.Result> result = new AtomicReference<>();
    Runnable report = unlessMoved(() -> run(group.onTaskCompleted(task, result.get(), now())));
    after(
        1 + random.nextInt(fails(10) ? 8_000 : 20),
        () -> {
          result.set(apply(task));
          report.run();
        });
  }

  private StateTask.Result apply(StateTask task) {
    Set<SharePartitionKey> failed = new HashSet<>();
    int fencingEpoch = StateTask.Result.NOT_FENCED;
    for (StateTask.Change change : task.changes()) {
      if (image.topic(change.key().topicId()) == null) {
        failed.add(change.key());
      } else if (fails(5)) {
        failed.add(change.key());
        after(random.nextInt(20_000), () -> apply(change, task.stateEpoch()));
      } else if (!apply(change, task.stateEpoch())) {
        failed.add(change.key());
        fencingEpoch = Math.max(fencingEpoch, summary(change.key()).stateEpoch());
      }
    }
    return new StateTask.Result(
        bug == Bug.FAILED_CHANGES_REPORTED_AS_SUCCESS ? Set.of() : failed, fencingEpoch);
  }

  private boolean apply(StateTask.Change change, int epoch) {
    SharePartitionKey key = change.key();
    // The time serves as the log end offset.
    long startOffset =
        switch (change) {
          case StateTask.Initialize _ -> nowMs;
          case StateTask.InitializeAtZero _ ->
              bug == Bug.ADDED_PARTITIONS_START_AT_LATEST ? nowMs : 0;
          case StateTask.Reset reset -> reset.startOffset();
          case StateTask.Delete _ -> ShareState.NO_OFFSET;
        };
    boolean keepsExisting =
        !(change instanceof StateTask.Reset || change instanceof StateTask.Delete);
    int stateEpoch = bug == Bug.STATE_EPOCH_IGNORED ? summary(key).stateEpoch() + 1 : epoch;
    return image.topic(key.topicId()) != null
        && call(new ShareStateRequest.Replace(key, stateEpoch, startOffset, keepsExisting, 0))
                .error()
            == Errors.NONE;
  }

  private ShareStateSummary summary(SharePartitionKey key) {
    return call(new ShareStateRequest.Summarize(key)).summary();
  }

  /** Returns the start offset of a partition, or -1 if it has no state. */
  long startOffset(Uuid topicId, int partition) {
    return summary(new SharePartitionKey(GROUP, topicId, partition)).startOffset();
  }

  private ShareStateResponse call(ShareStateRequest request) {
    CoordinatorStateMachine state =
        states.computeIfAbsent(request.partition(), _ -> stateKind.create(request.key()));
    Effects effects = state.handle(0, request, now());
    List<Effects.Reply> replies = new ArrayList<>(effects.replies());
    while (!effects.appends().isEmpty()) {
      effects = state.appended(0, Errors.NONE, now());
      replies.addAll(effects.replies());
    }
    return (ShareStateResponse) replies.getFirst().response();
  }
}
