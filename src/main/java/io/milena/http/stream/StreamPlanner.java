package io.milena.http.stream;

import io.milena.common.notation.StartOffset;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.PartitionOffsets;
import io.milena.http.group.GroupMember;
import io.milena.http.group.Groups;
import io.milena.http.schema.RecordDecoder;
import io.milena.http.view.Decoding;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import io.milena.replication.ReplicaView;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;

/** Resolves a stream request to a plan: the partitions, and the start and end offset of each. */
final class StreamPlanner {

  private static final String COMMITTED = "committed";

  /** The maximum number of partitions per stream. */
  private static final int PARTITIONS_MAX = 10_000;

  /** The coordinators' default minimum session timeout. */
  private static final int SESSION_TIMEOUT_MS_MIN = 6_000;

  /** How long a reconnecting reader waits for a leader to validate its position. */
  private static final Duration LEADER_WAIT = Duration.ofSeconds(5);

  private final StreamContext context;
  private final RecordDecoder decoder;

  StreamPlanner(StreamContext context, RecordDecoder decoder) {
    this.context = context;
    this.decoder = decoder;
  }

  /**
   * Creates the plan.
   *
   * @return the plan; fails with 400 for an invalid request or 404 for an unknown topic
   */
  CompletionStage<StreamPlan> plan(Exchange exchange) {
    return Decoding.of(exchange, decoder)
        .thenCompose(decoding ->
            committed(exchange).thenCompose(committed -> plan(exchange, decoding, committed)));
  }

  private CompletionStage<Map<TopicPartition, Groups.Committed>> committed(Exchange exchange) {
    if (!exchange.query("from").equals(Optional.of(COMMITTED))) {
      return CompletableFuture.completedFuture(Map.of());
    }
    String group =
        exchange
            .query("group")
            .orElseThrow(
                () -> HttpFailure.badRequest("from=committed requires the parameter group"));
    return new Groups(exchange.apis()).stableCommitted(group, null);
  }

  /** Creates the plan. {@code committed} has the start offsets for {@code from=committed}. */
  private CompletionStage<StreamPlan> plan(
      Exchange exchange, Decoding decoding, Map<TopicPartition, Groups.Committed> committed) {
    TopicSelection topics =
        TopicSelection.parse(
            Stream.of("topics", "topic")
                .flatMap(name -> exchange.queryAll(name).stream())
                .toList());
    MetadataImage image = context.node().metadata().image();
    topics.check(image, exchange.client());
    List<TopicImage> there = topics.in(image, exchange.client());
    PartitionOffsets offsets = new PartitionOffsets(exchange.apis());
    String group = exchange.queryFlag("share", true) ? exchange.query("group").orElse("") : "";
    if (!group.isEmpty()) {
      exchange.client().require(AclOperation.READ, ResourceType.GROUP, group);
    }
    ReadQuery query = ReadQuery.of(exchange);
    if (!group.isEmpty() && !query.partitions().isEmpty()) {
      throw HttpFailure.badRequest(
          "a group assigns the partitions of its members: omit partition, or specify share=false");
    }
    if (!topics.isOpen()) {
      query.requirePartitionsIn(there);
    }
    boolean commitsOnTimer = exchange.selects("commit", "timer", "confirmed");
    if (commitsOnTimer && group.isEmpty()) {
      throw HttpFailure.badRequest("commit=timer requires a group that the stream joins");
    }
    boolean skipsGaps = exchange.selects("gaps", "skip", "fail");
    boolean skipsIncomparable = exchange.selects("incomparable", "skip", "fail");
    boolean committedOnly = query.committedOnly();
    boolean resumes = !query.position().isEmpty();
    Map<TopicPartition, Long> resumed = Positions.parse(query.position(), image::topic);
    StartOffset from =
        exchange
            .query("from")
            .map(text ->
                text.equals(COMMITTED)
                    ? new StartOffset.Earliest()
                    : StartOffset.parse(text, context.node().clock().wallClockMs()))
            .orElse(query.times().start());
    ReadQuery selection =
        query.times().untilMs().isPresent() && from instanceof StartOffset.AtTime(long startMs)
            ? query.since(startMs)
            : query;
    // A partition created while the reader was disconnected is read from its first record.
    StartOffset otherwise = resumes ? new StartOffset.Earliest() : from;
    Map<TopicPartition, Long> begin = new HashMap<>();
    List<TopicPartition> uncertain = new ArrayList<>();
    List<TopicPartition> elsewhere = new ArrayList<>();
    List<TopicPartition> toQuery = new ArrayList<>();
    boolean follow = exchange.queryFlag("follow", true);
    Map<TopicPartition, Long> ends = new HashMap<>();
    for (TopicImage topic : there) {
      for (int i = 0; i < topic.partitions().size(); i++) {
        if (!query.reads(i)) {
          continue;
        }
        if (begin.size() + toQuery.size() == PARTITIONS_MAX) {
          throw HttpFailure.badRequest(
              "the topics have more than " + PARTITIONS_MAX + " partitions: use several streams");
        }
        TopicPartition partition = new TopicPartition(topic.name(), i);
        Feed feed = context.feeds().find(topic, i);
        // A follower learns of a commit after the producer, so its end could omit that record.
        if (!follow && (feed instanceof RemoteFeed || isLedElsewhere(exchange, partition))) {
          elsewhere.add(partition);
        } else if (!follow) {
          ends.put(partition, feed.end(committedOnly));
        }
        Long known = resumed.get(partition);
        Groups.Committed done = committed.get(partition);
        if (known != null) {
          begin.put(partition, known);
          if (known > feed.end(false)) {
            uncertain.add(partition);
          }
        } else if (done != null && !resumes) {
          begin.put(partition, done.offset());
        } else if (feed instanceof LocalFeed local && !needsLeader(local, otherwise)) {
          begin.put(partition, first(otherwise, local, committedOnly));
        } else {
          toQuery.add(partition);
        }
      }
    }
    return offsets
        .at(toQuery, otherwise, committedOnly)
        .thenCombine(
            pastTheEnd(offsets, begin, uncertain),
            (first, lost) -> {
              begin.putAll(first);
              otherwise.rejectBeyondEnd(begin.values(), 0);
              lost.forEach(begin::remove);
              return begin;
            })
        .thenCombine(
            offsets.at(elsewhere, PartitionOffsets.LATEST, committedOnly),
            (first, others) -> {
              ends.putAll(others);
              return new StreamPlan(
                  exchange.apis(),
                  topics,
                  there.stream()
                      .collect(Collectors.toUnmodifiableMap(TopicImage::name, TopicImage::id)),
                  Map.copyOf(first),
                  Set.copyOf(resumed.keySet()),
                  Map.copyOf(ends),
                  selection,
                  decoding,
                  exchange.query("limit").isPresent()
                      ? OptionalLong.of(exchange.queryLong("limit", 0, 1, Long.MAX_VALUE))
                      : OptionalLong.empty(),
                  group,
                  commitsOnTimer,
                  commitsOnTimer || exchange.query("commit").isEmpty(),
                  skipsGaps,
                  skipsIncomparable,
                  (int)
                      exchange.queryLong(
                          "session.timeout.ms",
                          GroupMember.SESSION_TIMEOUT_MS,
                          SESSION_TIMEOUT_MS_MIN,
                          Integer.MAX_VALUE),
                  follow);
            });
  }

  /**
   * Returns the partitions that end before the reader's position, which means that the records it
   * read are gone. This requires the leader, because this node may lag. Without a leader, the
   * positions are accepted.
   */
  private CompletionStage<List<TopicPartition>> pastTheEnd(
      PartitionOffsets offsets,
      Map<TopicPartition, Long> positions,
      List<TopicPartition> uncertain) {
    if (uncertain.isEmpty()) {
      return CompletableFuture.completedFuture(List.of());
    }
    return context
        .node()
        .clock()
        .completeOnTimeout(
            offsets.at(uncertain, PartitionOffsets.LATEST, false).toCompletableFuture(),
            Map.of(),
            LEADER_WAIT)
        .exceptionally(_ -> Map.of())
        .thenApply(ends ->
            uncertain.stream()
                .filter(each ->
                    positions.getOrDefault(each, 0L) > ends.getOrDefault(each, Long.MAX_VALUE))
                .toList());
  }

  private static boolean isLedElsewhere(Exchange exchange, TopicPartition partition) {
    int self = exchange.apis().nodeId();
    return exchange.apis().leader(partition).orElse(self) != self;
  }

  /** Returns whether the offset is beyond the local end, or may require a download to find. */
  private static boolean needsLeader(LocalFeed feed, StartOffset from) {
    return (from instanceof StartOffset.At(long offset) && offset > feed.end(false))
        || (from instanceof StartOffset.AtTime
            && feed.replica().clientView().log().tieredEndOffset() >= 0);
  }

  private static long first(StartOffset from, LocalFeed feed, boolean committedOnly) {
    ReplicaView view = feed.replica().clientView();
    long start = view.log().logStartOffset();
    long end = LocalFeed.bound(committedOnly).applyAsLong(view);
    try {
      long found =
          from instanceof StartOffset.AtTime(long timestampMs)
              ? view.log().offsetForTimestamp(timestampMs, end).map(at -> at.offset()).orElse(end)
              : end;
      return Math.max(start, from.wanted(start, end, found));
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
