package io.milena.broker.group;

import io.milena.broker.coordinator.CoordinatorRecord;
import io.milena.broker.coordinator.Effects;
import io.milena.broker.coordinator.Moment;
import io.milena.broker.coordinator.WriteErrors;
import io.milena.metadata.config.group.EffectiveGroupConfig;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.TopicImage;
import io.milena.metadata.image.TopicsImage;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.pcollections.TreePVector;

/** Runs one group in virtual time, with its topics and a compacted log of serialized records. */
public class VirtualGroup {

  public static final String GROUP = "g";
  public static final int SESSION_MS = 10_000;
  public static final int REBALANCE_MS = 20_000;

  private final Map<String, String> settings =
      new HashMap<>(
          Map.of(
              "group.consumer.min.session.timeout.ms",
              "1",
              "group.consumer.session.timeout.ms",
              Integer.toString(SESSION_MS),
              "group.consumer.assignment.interval.ms",
              "0",
              "group.streams.min.session.timeout.ms",
              "1",
              "group.streams.session.timeout.ms",
              Integer.toString(SESSION_MS),
              "group.streams.assignment.interval.ms",
              "0",
              "group.streams.initial.rebalance.delay.ms",
              "0"));
  private EffectiveGroupConfig config = EffectiveGroupConfig.of(Map.of(), settings);
  private final GroupKind kind;
  private final Deque<Effects.Append> appends = new ArrayDeque<>();
  private final Map<Long, Consumer<Message>> waiting = new LinkedHashMap<>();
  private long nextRequestId;

  /** The latest value of each key. Tombstones have been compacted away. */
  public final Map<ByteBuffer, ByteBuffer> log = new LinkedHashMap<>();

  public MetadataImage image = MetadataImage.EMPTY;
  public Group group;
  public long nowMs;

  public VirtualGroup() {
    kind = TestGroups.kind(GroupConfig.DEFAULT, () -> image, _ -> config);
    group = kind.create(GROUP);
  }

  public void set(String nodeSetting, Object value) {
    settings.put(nodeSetting, value.toString());
    config = EffectiveGroupConfig.of(Map.of(), settings);
  }

  public static Uuid idOf(String topic) {
    return new Uuid(1, topic.hashCode());
  }

  /** Creates a topic or changes its number of partitions. */
  public void topic(String name, int partitions) {
    List<PartitionImage> all =
        IntStream.range(0, partitions).mapToObj(it -> new PartitionImage(it, 0)).toList();
    setTopics(image.topics().plus(new TopicImage(name, idOf(name), TreePVector.from(all), false)));
  }

  /** Records the deletion of a topic ID without notifying the group. */
  public void recordDeletion(Uuid topicId) {
    TopicImage topic = new TopicImage("deleted", topicId, TreePVector.empty(), false);
    setTopics(image.topics().plus(topic).minus(topic));
  }

  private void setTopics(TopicsImage topics) {
    image =
        new MetadataImage(
            image.appliedIndex() + 1,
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

  public Moment now() {
    return new Moment(nowMs, nowMs + 1_700_000_000_000L);
  }

  /** Advances the clock and runs the timer if it is due. */
  public void advance(long ms) {
    nowMs += ms;
    if (group.wakeAtMs() <= nowMs) {
      run(group.onTimer(now()));
    }
  }

  public void run(Effects effects) {
    group.checkInvariants();
    appends.addAll(effects.appends());
    effects
        .replies()
        .forEach(reply -> waiting.remove(reply.requestId()).accept((Message) reply.response()));
  }

  /** Completes the oldest append, and returns false if there is none. */
  public boolean completeAppend(Errors error) {
    Effects.Append append = appends.poll();
    if (append != null) {
      if (WriteErrors.isInLog(error)) {
        store(append);
      }
      run(group.appended(append.appendId(), error, now()));
    }
    return append != null;
  }

  private void store(Effects.Append append) {
    for (CoordinatorRecord record : append.records()) {
      log.remove(kind.encodeKey(record));
      ByteBuffer value = kind.encodeValue(record);
      if (value != null) {
        log.put(kind.encodeKey(record), value);
      }
    }
  }

  public void completeAppends() {
    while (!appends.isEmpty()) {
      completeAppend(Errors.NONE);
    }
  }

  /**
   * Moves the group to a new coordinator. Requests in progress receive a null response.
   *
   * @param keepsAppend whether the append in flight has reached the new leader
   * @param loader may reorder, drop or change the records before they are replayed
   */
  public void move(boolean keepsAppend, UnaryOperator<List<GroupRecord>> loader) {
    if (keepsAppend && !appends.isEmpty()) {
      store(appends.getFirst());
    }
    appends.clear();
    waiting.values().forEach(client -> client.accept(null));
    waiting.clear();
    List<GroupRecord> records = new ArrayList<>();
    log.forEach((key, value) -> records.add(kind.decode(key, value)));
    group = kind.create(GROUP);
    loader.apply(records).forEach(group::replay);
    run(group.resume(now()));
  }

  public void send(GroupRequest<?> request, Consumer<Message> onResponse) {
    waiting.put(nextRequestId, onResponse);
    run(group.handle(nextRequestId++, request, now()));
  }

  /** Sends a request, completes its writes and returns its response. */
  @SuppressWarnings("unchecked") // The group responds with the request's response type.
  public <R extends Message> R call(GroupRequest<R> request) {
    List<Message> responses = new ArrayList<>();
    send(request, responses::add);
    completeAppends();
    return (R) responses.getFirst();
  }
}
