package io.milena.http.stream;

import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.view.RecordFilter;
import io.milena.metadata.image.TopicImage;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The query parameters that streams and pages of records share.
 *
 * @param partitions the partitions to read; empty for all
 * @param position the position to resume from, in the format of {@link Positions}; empty for a
 *     first request
 * @param committedOnly whether to exclude the records of aborted and open transactions
 */
public record ReadQuery(
    Set<Integer> partitions,
    String position,
    boolean committedOnly,
    RecordFilter filter,
    TimeRange times) {

  /**
   * Parses the parameters of a request.
   *
   * @throws HttpFailure 400 if a parameter is invalid
   */
  public static ReadQuery of(Exchange exchange) {
    boolean committedOnly =
        switch (exchange.query("isolation").orElse("read_committed")) {
          case "read_committed" -> true;
          case "read_uncommitted" -> false;
          default ->
              throw HttpFailure.badRequest("isolation must be read_committed or read_uncommitted");
        };
    // A reconnecting browser sends its last position, which overrides the one in the URL.
    String position =
        exchange
            .header("Last-Event-ID")
            .filter(id -> !id.isEmpty())
            // Used by EventSource polyfills.
            .or(() -> exchange.query("lastEventId").filter(id -> !id.isEmpty()))
            .or(() -> exchange.query("position"))
            .orElse("");
    Set<Integer> partitions =
        exchange.queryAll("partition").stream()
            .map(each -> (int) Exchange.number("partition", each, 0, Integer.MAX_VALUE))
            .collect(Collectors.toUnmodifiableSet());
    return new ReadQuery(
        partitions,
        position,
        committedOnly,
        new RecordFilter(exchange::queryAll),
        TimeRange.of(exchange, exchange.apis().clock().wallClockMs()));
  }

  /** Returns a copy with another position. */
  public ReadQuery at(String other) {
    return new ReadQuery(partitions, other, committedOnly, filter, times);
  }

  /** Returns a copy that selects no record before a time, in epoch milliseconds. */
  ReadQuery since(long timestampMs) {
    return new ReadQuery(partitions, position, committedOnly, filter, times.from(timestampMs));
  }

  /** Returns whether the query includes this partition number. */
  public boolean reads(int partition) {
    return partitions.isEmpty() || partitions.contains(partition);
  }

  /** Fails with 404 if a requested partition exists in none of the topics. */
  public void requirePartitionsIn(List<TopicImage> topics) {
    int count = topics.stream().mapToInt(topic -> topic.partitions().size()).max().orElse(0);
    for (int partition : partitions) {
      if (partition >= count) {
        throw new HttpFailure(
            404,
            Positions.PARTITION_NOT_FOUND,
            "there are partitions 0 to %d, and no partition %d".formatted(count - 1, partition));
      }
    }
  }
}
