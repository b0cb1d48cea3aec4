package io.milena.broker.monitor;

import io.milena.broker.group.CommittedOffset;
import io.milena.broker.group.GroupState;
import io.milena.broker.group.GroupStatus;
import io.milena.broker.group.GroupStatus.MemberStatus;
import io.milena.broker.monitor.Backlog.Position;
import io.milena.broker.monitor.Finding.Severity;
import io.milena.broker.monitor.Finding.Subject;
import io.milena.metadata.image.Mirror;
import io.milena.storage.batch.LogConfig;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;

/**
 * Explains why a consumer group is rebalancing or stalled.
 *
 * @param stalledGroups tracks how long each group has been at its committed offsets
 * @param backlogs looks up the backlog at each position, and omits those that are unknown
 * @param topicSettings returns the effective value of a setting, given the topic and its name. The
 *     built-in {@code retention.ms} is null.
 */
public record GroupDiagnosis(
    ClusterSnapshot snapshot,
    StalledGroupTracker stalledGroups,
    Function<List<Position>, Map<Position, Backlog>> backlogs,
    BiFunction<String, String, @Nullable String> topicSettings) {

  /**
   * The duration after which a rebalance is slow. Members learn of a rebalance from their next
   * heartbeat, which is due within 3 seconds.
   */
  static final long SLOW_REBALANCE_MS = 10_000;

  /**
   * The time without progress after which a group is stalled. This is twice the commit interval of
   * Kafka Streams, which has the longest among common clients.
   */
  static final long STALLED_MS = 60_000;

  /** A group is lagging if it has yet to read this much of a partition's history. */
  static final long LAGGING_MS = 120_000;

  /** A smaller lag is not worth reading the timestamps of the log. */
  private static final long LAGGING_RECORDS_MIN = 1_000;

  /** Unread records are about to be deleted once they have used this share of their retention. */
  private static final double RETENTION_USED_MAX = 0.9;

  /** A group rebalances too often if its entire rebalance history falls within this period. */
  static final long FREQUENT_REBALANCE_WINDOW_MS = 300_000;

  /** A worker closes a sink's consumer to retry its task, and the pipeline reports the cause. */
  private static final Pattern SINK_RESTART =
      Pattern.compile("connector-consumer-.* left( \\(the consumer is being closed\\))?");

  /** Returns the most urgent problem of a group in some topics, if it has one. */
  public Optional<Finding> of(GroupStatus whole, Predicate<String> topics) {
    GroupStatus group = whole.within(topics);
    // The consumers of a group that a link copies run in the source cluster.
    Predicate<String> local = group.members().isEmpty() ? topics.and(this::isNoMirror) : topics;
    return notReady(group)
        .or(() -> slowRebalance(group))
        .or(() -> frequentRebalances(group))
        .or(() -> beyondEnd(group))
        .or(() -> stalled(group))
        .or(() -> missedRecords(group))
        .or(() -> expiringRecords(group.within(local)))
        .or(() -> lagging(group))
        .or(() -> noMembers(group, local))
        .or(() -> uncommitted(group, local));
  }

  private boolean isNoMirror(String topic) {
    Mirror mirror = snapshot.image().topics().mirror(topic);
    return mirror == null || !mirror.state().followsSource();
  }

  private Optional<Finding> notReady(GroupStatus group) {
    if (group.state() != GroupState.NOT_READY
        || snapshot.atMs() - group.sinceMs() < SLOW_REBALANCE_MS) {
      return Optional.empty();
    }
    return finding(
        Severity.CRITICAL,
        group,
        "is waiting for its topics",
        "The application runs no tasks because %s."
            .formatted(
                group.rebalances().isEmpty()
                    ? "topics are missing or have the wrong number of partitions"
                    : group.rebalances().getFirst().what()),
        "The application's log names the topics, and the reason if they cannot be created.",
        group.sinceMs());
  }

  private Optional<Finding> slowRebalance(GroupStatus group) {
    List<MemberStatus> awaited = group.members().stream().filter(MemberStatus::isAwaited).toList();
    if (awaited.isEmpty() || snapshot.atMs() - group.sinceMs() < SLOW_REBALANCE_MS) {
      return Optional.empty();
    }
    return finding(
        Severity.CRITICAL,
        group,
        "is stuck in a rebalance",
        "The rebalance began because %s, and is waiting for %s%s to %s."
            .formatted(
                group.rebalances().isEmpty()
                    ? "of a change under the previous coordinator"
                    : group.rebalances().getFirst().what(),
                awaited.getFirst().name(),
                andMore(awaited.size()),
                switch (group.state()) {
                  case PREPARING_REBALANCE -> "rejoin";
                  case COMPLETING_REBALANCE -> "assign the partitions";
                  default -> "give up partitions";
                }),
        "A member does that in its next poll. Check what is blocking it, or stop it. After"
            + " `max.poll.interval.ms`, the group continues without it.",
        group.sinceMs());
  }

  private Optional<Finding> frequentRebalances(GroupStatus group) {
    List<GroupStatus.Cause> causes = group.rebalances();
    // Connect's workers rebalance several times for each pipeline that is applied.
    if (group.members().isEmpty()
        || group.protocolType().equals("connect")
        || causes.stream().anyMatch(cause -> SINK_RESTART.matcher(cause.what()).matches())
        || causes.size() < GroupStatus.REBALANCE_HISTORY_SIZE
        || snapshot.atMs() - causes.getLast().atMs() > FREQUENT_REBALANCE_WINDOW_MS) {
      return Optional.empty();
    }
    return finding(
        Severity.WARNING,
        group,
        "is rebalancing repeatedly",
        "The latest rebalance began because %s.".formatted(causes.getFirst().what()),
        "If members are restarting, give each a `group.instance.id`. If they are slow, lower"
            + " `max.poll.records` or raise `max.poll.interval.ms`.",
        causes.getLast().atMs());
  }

  private Optional<Finding> stalled(GroupStatus group) {
    long longAgoMs = snapshot.atMs() - STALLED_MS;
    Map<Position, Long> since = stalledGroups.of(group.groupId());
    if (since.isEmpty() || group.sinceMs() > longAgoMs) {
      return Optional.empty();
    }
    Map<TopicPartition, MemberStatus> readers = group.readers();
    List<Position> suspects =
        positions(group)
            .filter(position ->
                readers.containsKey(position.partition())
                    && since.getOrDefault(position, Long.MAX_VALUE) <= longAgoMs)
            .toList();
    // An old offset does not indicate a stall if the next record is recent.
    List<Map.Entry<Position, Backlog>> stuck =
        backlogs.apply(suspects).entrySet().stream()
            .filter(each ->
                each.getValue().oldestMs() != Backlog.NONE
                    && each.getValue().oldestMs() <= longAgoMs)
            .sorted(Comparator.comparingLong(each -> each.getValue().oldestMs()))
            .toList();
    if (stuck.isEmpty()) {
      return Optional.empty();
    }
    Position position = stuck.getFirst().getKey();
    NodeReport.Partition led = Objects.requireNonNull(led(position));
    long sinceMs =
        Math.max(since.getOrDefault(position, 0L), stuck.getFirst().getValue().oldestMs());
    String title = "is stalled in " + position.partition() + andMore(stuck.size());
    // Many clients commit the offset after their last record, which is that of a marker.
    if (position.committed() >= led.lastStableOffset()
        || (position.committed() + 1 == led.lastStableOffset()
            && led.lastStableOffset() < led.highWatermark())) {
      return finding(
          Severity.WARNING,
          group,
          title,
          "A transaction that began at offset %d is still open.".formatted(led.lastStableOffset()),
          "Run `bin/milena cluster` to find the transaction's producer.",
          sinceMs);
    }
    return finding(
        Severity.WARNING,
        group,
        title,
        "Member %s is alive, but has not committed beyond offset %d, and lags by %s."
            .formatted(
                Objects.requireNonNull(readers.get(position.partition())).name(),
                position.committed(),
                Finding.count(led.lag(position.committed()), "offset")),
        led.lastStableOffset() < led.highWatermark()
            ? "The member may be waiting for the transaction that began at offset %d: run `bin/milena cluster` to find its producer. Otherwise, check that member's log."
                .formatted(led.lastStableOffset())
            : "Check that member's log and the record at this offset. To skip the record, stop the"
                + " members and reset the offset.",
        sinceMs);
  }

  /**
   * Reports a group that makes progress, but not enough. The next record is compared with the
   * newest one instead of the clock, because producers may choose any timestamps.
   */
  private Optional<Finding> lagging(GroupStatus group) {
    if (group.state() != GroupState.STABLE) {
      return Optional.empty();
    }
    Map<Position, Position> newest = new HashMap<>();
    positions(group)
        .forEach(position -> {
          NodeReport.Partition led = led(position);
          if (led != null && led.lag(position.committed()) >= LAGGING_RECORDS_MIN) {
            // The last offset may be a transaction marker.
            newest.put(position, new Position(position.partition(), led.highWatermark() - 2));
          }
        });
    if (newest.isEmpty()) {
      return Optional.empty();
    }
    Map<TopicPartition, MemberStatus> readers = group.readers();
    newest.keySet().removeIf(position -> !readers.containsKey(position.partition()));
    Map<Position, Backlog> read =
        backlogs.apply(Stream.concat(newest.keySet().stream(), newest.values().stream()).toList());
    Map<Position, Long> behindMs = new HashMap<>();
    newest.forEach((position, end) -> {
      long nextMs = read.getOrDefault(position, Backlog.EMPTY).oldestMs();
      long newestMs = read.getOrDefault(end, Backlog.EMPTY).oldestMs();
      if (nextMs != Backlog.NONE && newestMs - nextMs >= LAGGING_MS) {
        behindMs.put(position, newestMs - nextMs);
      }
    });
    return behindMs.entrySet().stream()
        .max(Map.Entry.comparingByValue())
        .flatMap(worst ->
            finding(
                Severity.WARNING,
                group,
                "is lagging",
                "In %s, it has yet to read the records of %s."
                    .formatted(
                        worst.getKey().partition() + andMore(behindMs.size()),
                        Finding.count(worst.getValue() / 60_000, "minute")),
                "If its lag keeps growing, add members or make them faster, before retention"
                    + " deletes unread records.",
                snapshot.atMs() - worst.getValue()));
  }

  private Optional<Finding> beyondEnd(GroupStatus group) {
    List<Position> suspects =
        positions(group)
            .filter(position -> {
              NodeReport.Partition led = led(position);
              return led != null && position.committed() > led.logEndOffset();
            })
            .toList();
    // A commit can be newer than the leader's report. The leader has a backlog for such an offset.
    Map<Position, Backlog> valid = backlogs.apply(suspects);
    List<Position> invalid = suspects.stream().filter(each -> !valid.containsKey(each)).toList();
    if (invalid.isEmpty()) {
      return Optional.empty();
    }
    Position first = invalid.getFirst();
    return finding(
        Severity.WARNING,
        group,
        "has an offset beyond the end of " + first.partition() + andMore(invalid.size()),
        "Its committed offset is %d, but the partition ends at offset %d. If the partition grows past that offset before a member starts, the group skips the records in between."
            .formatted(first.committed(), Objects.requireNonNull(led(first)).logEndOffset()),
        "This can follow a restore or an import of offsets. Stop the members and run `bin/milena"
            + " groups reset-offsets`.",
        lastCommitMs(group));
  }

  private Optional<Finding> missedRecords(GroupStatus group) {
    for (Position position : positions(group).toList()) {
      NodeReport.Partition led = led(position);
      if (led != null && position.committed() < led.logStartOffset()) {
        return finding(
            position.missed(led.logStartOffset()) > 0
                    || group.readers().containsKey(position.partition())
                ? Severity.WARNING
                : Severity.NOTE,
            group,
            "has missed records of " + position.partition(),
            "Its committed offset is %d, but all records before offset %d have been deleted."
                .formatted(position.committed(), led.logStartOffset()),
            ("Its members resume where `auto.offset.reset` specifies. Raise the topic's retention,"
                    + " or consume faster. A backup has the records until its earlier restore"
                    + " points expire: run `bin/milena topics restore %s --at TIME --as NAME"
                    + " --no-retention` with a time before the deletion.")
                .formatted(position.partition().topic()),
            lastCommitMs(group));
      }
    }
    return Optional.empty();
  }

  /** Reports unread records that retention is about to delete. */
  private Optional<Finding> expiringRecords(GroupStatus group) {
    // Members that keep up need no lookup, and those that do not commit are reported as stalled.
    long lagMin = group.members().isEmpty() ? 1 : LAGGING_RECORDS_MIN;
    List<Position> behind =
        positions(group)
            .filter(position -> {
              NodeReport.Partition led = led(position);
              return led != null && led.lag(position.committed()) >= lagMin;
            })
            .toList();
    List<Position> expiring =
        backlogs.apply(behind).entrySet().stream()
            .filter(each -> isExpiring(group, each.getKey(), each.getValue()))
            .map(Map.Entry::getKey)
            .sorted(Comparator.comparing(each -> each.partition().toString()))
            .toList();
    if (expiring.isEmpty()) {
      return Optional.empty();
    }
    TopicPartition first = expiring.getFirst().partition();
    return finding(
        Severity.WARNING,
        group,
        "is about to lose unread records of " + first + andMore(expiring.size()),
        "Its unread records have almost reached the topic's retention.ms or retention.bytes.",
        ("Raise that limit with `bin/milena topics alter %s --config`, consume the records, or"
                + " delete the group if it is no longer needed.")
            .formatted(first.topic()),
        lastCommitMs(group));
  }

  private boolean isExpiring(GroupStatus group, Position position, Backlog backlog) {
    String topic = position.partition().topic();
    String policy = topicSettings.apply(topic, TopicConfig.CLEANUP_POLICY_CONFIG);
    if (backlog.oldestMs() == Backlog.NONE
        || policy == null
        || !policy.contains(TopicConfig.CLEANUP_POLICY_DELETE)) {
      return false;
    }
    NodeReport.Partition led = Objects.requireNonNull(led(position));
    double unreadBytes = (double) led.sizeBytes() * led.lag(position.committed()) / led.lag(0);
    double ageMs = (double) snapshot.atMs() - backlog.oldestMs();
    // The built-in retention waits for a group until that has been inactive for as long.
    double idleMs = (double) snapshot.atMs() - Math.max(group.sinceMs(), lastCommitMs(group));
    boolean isAbandoned =
        topicSettings.apply(topic, TopicConfig.RETENTION_MS_CONFIG) == null
            && group.members().isEmpty()
            && Math.min(ageMs, idleMs) >= RETENTION_USED_MAX * LogConfig.DEFAULTS.retentionMs();
    return isAbandoned
        || isNearLimit(topic, TopicConfig.RETENTION_MS_CONFIG, ageMs)
        || isNearLimit(topic, TopicConfig.RETENTION_BYTES_CONFIG, unreadBytes);
  }

  private boolean isNearLimit(String topic, String setting, double used) {
    String value = topicSettings.apply(topic, setting);
    long limit = value == null ? -1 : Long.parseLong(value.trim());
    return limit >= 0 && used >= RETENTION_USED_MAX * limit;
  }

  /**
   * Reports a group that has lag but no members. A group that never has members, such as Flink's,
   * counts as active while it commits offsets.
   */
  private Optional<Finding> noMembers(GroupStatus group, Predicate<String> topics) {
    long lastCommitMs = lastCommitMs(group);
    boolean mayGoOn = lastCommitMs > group.sinceMs() && snapshot.atMs() - lastCommitMs < STALLED_MS;
    if (!group.members().isEmpty() || mayGoOn) {
      return Optional.empty();
    }
    List<Position> nearEnd =
        positions(group)
            .filter(position -> {
              NodeReport.Partition led = led(position);
              return led != null && Backlog.mayBeOnlyMarkers(led.lag(position.committed()));
            })
            .toList();
    long lag = snapshot.lag(group, topics, backlogs.apply(nearEnd)).known();
    if (lag == 0) {
      return Optional.empty();
    }
    return finding(
        Severity.NOTE,
        group,
        "has no members",
        "No consumer is reading its "
            + Finding.count(lag, "waiting record")
            + (group.rebalances().isEmpty()
                ? "."
                : ": " + group.rebalances().getFirst().what() + "."),
        "Start its consumers, or delete the group if it is no longer needed.",
        Math.max(group.sinceMs(), lastCommitMs));
  }

  /** Reports partitions that hold records but have no committed offset. */
  private Optional<Finding> uncommitted(GroupStatus group, Predicate<String> topics) {
    List<NodeReport.Partition> unknown =
        GroupLag.partitions(group, snapshot.image()).stream()
            .filter(each -> topics.test(each.topic()) && group.committed(each) == null)
            .flatMap(each -> Stream.ofNullable(snapshot.partition(each.topic(), each.partition())))
            .filter(led -> led.lag(0) > 0)
            .sorted(
                Comparator.comparing(NodeReport.Partition::topic)
                    .thenComparingInt(NodeReport.Partition::partition))
            .toList();
    if (unknown.isEmpty()) {
      return Optional.empty();
    }
    // A group that has just started, or that never commits, may be healthy.
    boolean isOverdue =
        group.state() == GroupState.STABLE
            && !group.offsets().isEmpty()
            && snapshot.atMs() - group.sinceMs() >= STALLED_MS;
    NodeReport.Partition first = unknown.getFirst();
    return finding(
        isOverdue ? Severity.WARNING : Severity.NOTE,
        group,
        "has no committed offset in %s-%d%s"
            .formatted(first.topic(), first.partition(), andMore(unknown.size())),
        "Its lag there is unknown: up to %s may be unread."
            .formatted(
                Finding.count(unknown.stream().mapToLong(led -> led.lag(0)).sum(), "record")),
        "Check that its consumers process and commit these partitions. Without a committed offset,"
            + " a restarted consumer begins where `auto.offset.reset` specifies.",
        group.sinceMs());
  }

  /** Returns the group's position in each partition for which it has a committed offset. */
  public static Stream<Position> positions(GroupStatus group) {
    List<Position> positions = new ArrayList<>();
    group
        .offsets()
        .forEach((topic, offsets) ->
            offsets.forEach((partition, committed) ->
                positions.add(
                    new Position(new TopicPartition(topic, partition), committed.offset()))));
    return positions.stream();
  }

  private NodeReport.@Nullable Partition led(Position position) {
    return snapshot.partition(position.partition().topic(), position.partition().partition());
  }

  private static long lastCommitMs(GroupStatus group) {
    return group.offsets().values().stream()
        .flatMap(each -> each.values().stream())
        .mapToLong(CommittedOffset::commitTimestampMs)
        .max()
        .orElse(group.sinceMs());
  }

  /** Returns the words that follow the first of several partitions in a finding. */
  public static String andMore(int all) {
    return all > 1 ? " and " + (all - 1) + " more" : "";
  }

  private static Optional<Finding> finding(
      Severity severity,
      GroupStatus group,
      String title,
      String cause,
      String remedy,
      long sinceMs) {
    return Optional.of(
        new Finding(
            severity,
            Subject.GROUP,
            List.of(group.groupId()),
            "Group " + group.groupId() + " " + title,
            cause,
            remedy,
            sinceMs));
  }
}
