package io.milena.http.stream;

import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.view.RecordFilter;
import io.milena.metadata.image.TopicImage;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What streams and pages of records are asked alike.
 *
 * @param partitions numbers of those to read; none for all
 * @param position where to go on, as {@link Positions} has it; empty at the beginning
 * @param committedOnly leave out what was aborted, and what is undecided
 */
public record ReadQuery(
    Set<Integer> partitions, String position, boolean committedOnly, RecordFilter filter) {

  /**
   * Reads a request.
   *
   * @throws HttpFailure 400 for what it should not say
   */
  public static ReadQuery of(Exchange exchange) {
    boolean committedOnly =
        switch (exchange.query("isolation").orElse("read_uncommitted")) {
          case "read_committed" -> true;
          case "read_uncommitted" -> false;
          default ->
              throw HttpFailure.badRequest("isolation is read_committed or read_uncommitted");
        };
    // A browser that comes again sends where it was; so that wins over where it once began.
    String position =
        exchange
            .header("Last-Event-ID")
            .filter(id -> !id.isEmpty())
            // Where EventSource is a library's.
            .or(() -> exchange.query("lastEventId").filter(id -> !id.isEmpty()))
            .or(() -> exchange.query("position"))
            .orElse("");
    Set<Integer> partitions =
        exchange.queryAll("partition").stream()
            .map(each -> (int) Exchange.number("partition", each, 0, Integer.MAX_VALUE))
            .collect(Collectors.toUnmodifiableSet());
    return new ReadQuery(partitions, position, committedOnly, new RecordFilter(exchange::queryAll));
  }

  /** The same from another position. */
  public ReadQuery at(String other) {
    return new ReadQuery(partitions, other, committedOnly, filter);
  }

  /** Whether partitions of this number are to be read. */
  public boolean reads(int partition) {
    return partitions.isEmpty() || partitions.contains(partition);
  }

  /** Refuses with 404 a partition that is asked for, and that none of some topics has. */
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
