package io.milena.http.records;

import io.milena.http.HttpFailure;
import io.milena.http.KafkaApis;
import io.milena.http.PartitionOffsets;
import io.milena.http.stream.Cursor;
import io.milena.http.stream.Feed;
import io.milena.http.stream.Feeds;
import io.milena.metadata.image.TopicImage;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;

/**
 * A partition, wherever it lies. Holds nothing between reads, which fail with 503 where no node
 * serves it.
 *
 * @param start first offset that there is
 * @param end of what may be read, exclusive
 * @param committedOnly leave out what was aborted
 * @param transaction holds {@link Cursor#transaction} of the record that is being read
 */
record FeedLog(
    Feed feed,
    long start,
    long end,
    boolean committedOnly,
    AtomicReference<@Nullable String> transaction)
    implements RecordLog {

  /** For a leader to answer. */
  private static final int WAIT_SECONDS = 10;

  /** Some partitions of a topic in their order, as far as their leaders have them now. */
  static CompletionStage<List<FeedLog>> of(
      KafkaApis apis,
      Feeds feeds,
      TopicImage topic,
      List<TopicPartition> partitions,
      boolean committedOnly) {
    PartitionOffsets offsets = new PartitionOffsets(apis);
    return offsets
        .at(partitions, PartitionOffsets.EARLIEST, committedOnly)
        .thenCombine(
            offsets.at(partitions, PartitionOffsets.LATEST, committedOnly),
            (starts, ends) ->
                partitions.stream()
                    .map(each -> {
                      long end = ends.getOrDefault(each, 0L);
                      return new FeedLog(
                          feeds.reaching(topic, each.partition(), end, committedOnly),
                          Math.min(end, starts.getOrDefault(each, 0L)),
                          end,
                          committedOnly,
                          new AtomicReference<>());
                    })
                    .toList());
  }

  @Override
  public Read read(long from, long to, long bytesMax, Predicate<Record> reader) {
    Semaphore arrivals = new Semaphore(0);
    Cursor cursor = new Cursor(feed, from, committedOnly, arrivals::release);
    long bytes = 0;
    try {
      for (int stretches = 1; fill(cursor, to, arrivals); stretches++) {
        for (Record record = cursor.poll(); record != null; record = cursor.poll()) {
          if (record.offset() >= to) {
            return new Read(to, bytes);
          }
          bytes += record.sizeInBytes();
          transaction.set(cursor.transaction());
          if (!reader.test(record) || bytes >= bytesMax || cursor.next() == to) {
            return new Read(cursor.next(), bytes);
          }
        }
        // What was aborted counts, too.
        bytes = Math.max(bytes, (long) stretches * Cursor.READ_BYTES);
        if (bytes >= bytesMax) {
          break;
        }
      }
      return new Read(Math.min(to, cursor.next()), bytes);
    } catch (IOException | KafkaException failure) {
      throw HttpFailure.of(
          Errors.KAFKA_STORAGE_ERROR,
          "%s cannot be read at offset %d: %s"
              .formatted(feed.partition(), cursor.next(), failure.getMessage()));
    } finally {
      cursor.close();
    }
  }

  /** Waits for the next stretch; false where nothing is left before an offset. */
  private boolean fill(Cursor cursor, long to, Semaphore arrivals) throws IOException {
    long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(WAIT_SECONDS);
    while (cursor.next() < to) {
      if (cursor.fill()) {
        return true;
      }
      if (cursor.next() < to && !arrives(arrivals, deadlineNanos - System.nanoTime())) {
        throw HttpFailure.of(
            Errors.LEADER_NOT_AVAILABLE,
            "no node serves %s at offset %d now: ask again"
                .formatted(feed.partition(), cursor.next()));
      }
    }
    return false;
  }

  private static boolean arrives(Semaphore arrivals, long withinNanos) {
    try {
      return withinNanos > 0 && arrivals.tryAcquire(withinNanos, TimeUnit.NANOSECONDS);
    } catch (InterruptedException _) {
      // Not set again: an interrupted thread closes the next segment file that it reads.
      return false;
    }
  }
}
