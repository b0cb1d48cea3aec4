package io.milena.broker.monitor.share;

import io.milena.broker.monitor.Backlog;
import io.milena.broker.monitor.GroupLag;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * The jobs of a share group, as reported by the leaders of its partitions. The sums omit the
 * partitions whose status is unknown.
 *
 * @param partitions ordered by topic and partition
 */
public record ShareGroupReport(List<Partition> partitions) {

  /**
   * One partition of the group.
   *
   * @param status null if the leader did not respond, or if the group has not started to read the
   *     partition
   * @param oldestMs the timestamp of the batch with the oldest incomplete record, or {@link
   *     Backlog#NONE}
   */
  public record Partition(
      String topic, int partition, @Nullable SharePartitionStatus status, long oldestMs) {

    public TopicPartition topicPartition() {
      return new TopicPartition(topic, partition);
    }

    /** Returns the number of incomplete records, or null if it is unknown. */
    public @Nullable Long lag() {
      return status == null ? null : status.counts().lag();
    }
  }

  /** Returns a report, or one without partitions in place of null. */
  public static ShareGroupReport orEmpty(@Nullable ShareGroupReport report) {
    return report == null ? new ShareGroupReport(List.of()) : report;
  }

  /** Returns the report for only some topics. */
  public ShareGroupReport within(Predicate<String> topics) {
    return new ShareGroupReport(
        partitions.stream().filter(each -> topics.test(each.topic())).toList());
  }

  private Stream<SharePartitionStatus> known() {
    return partitions.stream().flatMap(each -> Stream.ofNullable(each.status()));
  }

  /**
   * Returns whether the status of any partition is known. There are no partitions if the caller may
   * not describe them, or if the coordinator runs a release that does not report them.
   */
  public boolean isKnown() {
    return known().findAny().isPresent();
  }

  public GroupLag lag() {
    return new GroupLag(
        counts().lag(), partitions.isEmpty() ? 1 : partitions.size() - (int) known().count());
  }

  public RecordCounts counts() {
    return known().map(SharePartitionStatus::counts).reduce(RecordCounts.NONE, RecordCounts::plus);
  }

  public SkipCounts skipped() {
    return known().map(SharePartitionStatus::skipped).reduce(SkipCounts.NONE, SkipCounts::plus);
  }

  /**
   * Returns how many of the {@linkplain RecordCounts#available available} records may turn out to
   * be delayed, blocked or filtered.
   */
  public long unexamined() {
    return known().mapToLong(SharePartitionStatus::unexamined).sum();
  }

  /** Returns the timestamp of the oldest incomplete record, or null if there is none. */
  public @Nullable Long oldestMs() {
    return partitions.stream()
        .map(Partition::oldestMs)
        .filter(ms -> ms != Backlog.NONE)
        .min(Comparator.naturalOrder())
        .orElse(null);
  }
}
