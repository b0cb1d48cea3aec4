package io.milena.http.stream;

import io.milena.http.HttpFailure;
import io.milena.http.KafkaApis;
import io.milena.log.segment.RegionReader;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads partitions from the nodes that lead them. One request a leader waits there, for up to
 * {@value #WAIT_MS_MAX} ms, for all the partitions that somebody waits for; when leadership moves,
 * the new leader is asked.
 */
public final class RemoteFeeds implements MetadataService.MetadataListener {

  private static final Logger LOG = LoggerFactory.getLogger(RemoteFeeds.class);

  /** How long a leader waits for records at first. */
  private static final int WAIT_MS_MIN = 500;

  /** How long it waits where nothing comes. */
  private static final int WAIT_MS_MAX = 30_000;

  private static final Duration PAUSE = Duration.ofMillis(100);
  private static final Duration SOON = Duration.ofMillis(5);

  /** Of one partition that is waited for. */
  private static final int NEWS_BYTES = 64 * 1024;

  /** Of all partitions of one leader. */
  private static final int NEWS_BYTES_MAX = 4 * 1024 * 1024;

  private static final int NO_SESSION = -1;

  private final KafkaApis apis;
  private final MetadataService metadata;
  private final Map<Key, RemoteFeed> feeds = new ConcurrentHashMap<>();

  /** Nodes that have been asked for news, by their ids. */
  private final Map<Integer, Leader> asked = new ConcurrentHashMap<>();

  private record Key(Uuid topicId, int partition) {}

  public RemoteFeeds(KafkaApis apis, MetadataService metadata) {
    this.apis = apis;
    this.metadata = metadata;
    metadata.subscribe(this);
  }

  /** The partition; the same one for as long as its topic exists. */
  RemoteFeed of(Uuid topicId, TopicPartition partition) {
    return feeds.computeIfAbsent(
        new Key(topicId, partition.partition()), _ -> new RemoteFeed(topicId, partition, this));
  }

  @Override
  public void onImage(MetadataDelta delta, MetadataImage image) {
    if (feeds.isEmpty() || (delta.topics().isEmpty() && delta.replicaSets().isEmpty())) {
      return;
    }
    feeds.keySet().removeIf(key -> image.topic(key.topicId()) == null);
    feeds.values().stream().filter(RemoteFeed::isWatched).forEach(this::follow);
  }

  /** Sees to it that the partition's leader is asked for news of it. */
  void follow(RemoteFeed feed) {
    apis.leader(feed.partition())
        .ifPresent(leader -> asked.computeIfAbsent(leader, Leader::new).lookSoon());
  }

  void later(Runnable task) {
    apis.after(PAUSE, task);
  }

  /**
   * Watched partitions that a node leads, and since which leader epoch. Where one ends its first
   * reader asks: until then it is not among them.
   */
  private Map<RemoteFeed, Integer> ledBy(int node) {
    MetadataImage image = metadata.image();
    Map<RemoteFeed, Integer> led = new HashMap<>();
    for (RemoteFeed feed : feeds.values()) {
      boolean isWanted = feed.isWatched() && feed.end(false) != Feed.UNKNOWN;
      TopicImage topic = isWanted ? image.topic(feed.topicId()) : null;
      int partition = feed.partition().partition();
      if (topic != null && partition < topic.partitions().size()) {
        ReplicaSetImage set = image.replicaSetOf(topic.partitions().get(partition));
        if (set.leader() == node) {
          led.put(feed, set.leaderEpoch());
        }
      }
    }
    return led;
  }

  /**
   * A node that is asked for news of what it leads. One request waits there, and the longer nothing
   * changes the longer it may. What somebody begins to wait for meanwhile goes in a second, short
   * one, again and again, until the first has been answered and the next can have it all.
   */
  private final class Leader {

    private final int node;
    private final Poll all = new Poll();
    private final Poll late = new Poll();
    private final AtomicBoolean looksSoon = new AtomicBoolean();
    private int waitMs = WAIT_MS_MIN;

    /** Each answer that is full serves the first ones only: each request begins with others. */
    private int round;

    Leader(int node) {
      this.node = node;
    }

    /** A request under way, or none. */
    private static final class Poll {
      private boolean open;
      private Map<RemoteFeed, Integer> covered = Map.of();

      boolean covers(Map.Entry<RemoteFeed, Integer> led) {
        return led.getValue().equals(covered.get(led.getKey()));
      }

      void ended() {
        open = false;
        covered = Map.of();
      }
    }

    /** Many may come at a time: a stream of a thousand partitions, or many streams. */
    void lookSoon() {
      if (looksSoon.compareAndSet(false, true)) {
        apis.after(
            SOON,
            () -> {
              looksSoon.set(false);
              look();
            });
      }
    }

    /** Asks for what nobody is asking for. */
    private synchronized void look() {
      if (all.open && late.open) {
        return;
      }
      Map<RemoteFeed, Integer> led = ledBy(node);
      led.entrySet().removeIf(each -> all.covers(each) || late.covers(each));
      if (led.isEmpty()) {
        return;
      }
      if (all.open) {
        waitMs = WAIT_MS_MIN;
        ask(late, led, WAIT_MS_MIN);
      } else {
        ask(all, led, waitMs);
      }
    }

    private void ask(Poll poll, Map<RemoteFeed, Integer> led, int wait) {
      poll.open = true;
      poll.covered = led;
      List<RemoteFeed> order = new ArrayList<>(led.keySet());
      Collections.rotate(order, -(round++ % order.size()));
      FetchRequestData request = request(wait, NEWS_BYTES_MAX, false);
      Map<Key, Long> from = new HashMap<>();
      for (RemoteFeed feed : order) {
        long known = feed.end(false);
        add(request, feed, known, NEWS_BYTES);
        from.put(new Key(feed.topicId(), feed.partition().partition()), known);
      }
      waitMs = poll == all ? Math.min(WAIT_MS_MAX, 2 * waitMs) : waitMs;
      fetch(node, request)
          .whenComplete((response, failure) -> {
            if (failure != null) {
              LOG.debug("node {} cannot be asked for news: {}", node, failure.toString());
            }
            if (failure == null && learn(response, from)) {
              again(poll);
            } else {
              apis.after(PAUSE, () -> again(poll));
            }
          });
    }

    private synchronized void again(Poll poll) {
      poll.ended();
      look();
    }
  }

  /** Whether there was an answer for every partition. */
  private boolean learn(FetchResponseData response, Map<Key, Long> from) {
    boolean fine = response.errorCode() == Errors.NONE.code();
    for (var topic : response.responses()) {
      for (PartitionData data : topic.partitions()) {
        Key key = new Key(topic.topicId(), data.partitionIndex());
        RemoteFeed feed = feeds.get(key);
        Long offset = from.get(key);
        if (data.errorCode() != Errors.NONE.code() || feed == null || offset == null) {
          fine = false;
        } else {
          feed.take(offset, RegionReader.inMemory(data.records()));
          feed.learn(data.highWatermark(), data.lastStableOffset());
        }
      }
    }
    return fine;
  }

  /**
   * Reads from the leader what follows an offset.
   *
   * @param bytes about; one batch at least
   * @return empty when there is nothing now; fails while there is no leader
   */
  CompletionStage<Feed.Stretch> fetch(
      RemoteFeed feed, long offset, int bytes, boolean committedOnly) {
    OptionalInt leader = apis.leader(feed.partition());
    if (leader.isEmpty() || metadata.image().topic(feed.topicId()) == null) {
      return CompletableFuture.failedFuture(
          HttpFailure.of(Errors.LEADER_NOT_AVAILABLE, feed.partition() + " has no leader now"));
    }
    FetchRequestData request = request(0, bytes, committedOnly);
    add(request, feed, offset, bytes);
    return fetch(leader.getAsInt(), request)
        .thenApply(response -> stretch(feed, offset, committedOnly, response));
  }

  private static Feed.Stretch stretch(
      RemoteFeed feed, long offset, boolean committedOnly, FetchResponseData response) {
    if (response.responses().isEmpty()) {
      throw HttpFailure.of(Errors.forCode(response.errorCode()));
    }
    PartitionData data = response.responses().getFirst().partitions().getFirst();
    Errors error = Errors.forCode(data.errorCode());
    if (error == Errors.OFFSET_OUT_OF_RANGE && offset < data.logStartOffset()) {
      // Retention was quicker than this reader.
      return new Feed.Stretch(data.logStartOffset(), data.logStartOffset(), List.of(), List.of());
    }
    if (error != Errors.NONE) {
      throw HttpFailure.of(error);
    }
    long bound = committedOnly ? data.lastStableOffset() : data.highWatermark();
    MemoryRecords records = RegionReader.inMemory(data.records());
    List<Feed.Aborted> aborted =
        data.abortedTransactions() == null
            ? List.of()
            : data.abortedTransactions().stream()
                .map(each -> new Feed.Aborted(each.producerId(), each.firstOffset()))
                .toList();
    feed.learn(data.highWatermark(), data.lastStableOffset());
    return new Feed.Stretch(
        offset,
        // Compaction may have left nothing up to the end.
        records.sizeInBytes() == 0 ? Math.max(offset, bound) : offset,
        records.batches(),
        aborted);
  }

  private CompletionStage<FetchResponseData> fetch(int leader, FetchRequestData request) {
    return apis.callAt(leader, ApiKeys.FETCH, request, FetchResponseData.class);
  }

  private static FetchRequestData request(int waitMs, int bytes, boolean committedOnly) {
    return new FetchRequestData()
        .setMaxWaitMs(waitMs)
        .setMinBytes(1)
        .setMaxBytes(bytes)
        .setIsolationLevel((byte) (committedOnly ? 1 : 0))
        .setSessionEpoch(NO_SESSION);
  }

  private static void add(FetchRequestData request, RemoteFeed feed, long offset, int bytes) {
    FetchRequestData.FetchTopic topic =
        new FetchRequestData.FetchTopic().setTopicId(feed.topicId());
    topic
        .partitions()
        .add(
            new FetchRequestData.FetchPartition()
                .setPartition(feed.partition().partition())
                .setFetchOffset(offset)
                .setPartitionMaxBytes(bytes));
    request.topics().add(topic);
  }
}
