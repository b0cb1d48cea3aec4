package io.milena.http.rest.consumer;

import io.milena.http.HttpFailure;
import io.milena.http.stream.Cursor;
import io.milena.http.stream.Feed;
import io.milena.http.transport.ResponseMemory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;

/**
 * One request for records. It collects records until they reach the minimum size, its timeout
 * expires or its client disconnects.
 *
 * <p>The consumer's positions advance only when the request completes. Otherwise a rebalance or a
 * disconnect during the wait would commit records that the client never received.
 *
 * @param <T> the element that is created for each record
 */
final class ConsumerPoll<T> {

  /** Creates the element of the response for each record. */
  @FunctionalInterface
  interface Converter<T> {
    T element(TopicPartition partition, Record record);

    /** Returns whether records are decoded with schemas, which takes more memory. */
    default boolean usesSchemas() {
      return false;
    }
  }

  private final Supplier<ResponseMemory> shares;
  private final ConsumerAssignment assignment;
  private final Function<TopicPartition, @Nullable Feed> feeds;
  private final Executor executor;
  private final CompletableFuture<Void> timeUp;
  private final CompletableFuture<Void> disconnected;
  private final int minBytes;
  private final int maxBytes;
  private final boolean skipsGaps;
  private final Converter<T> converter;
  private final Runnable waker;

  private Map<TopicPartition, Collected> partitions = Map.of();

  /** The size of all collected records. */
  private long bytes;

  /**
   * @param shares returns an empty share of the memory for records
   * @param feeds the partition to read, or null when there is none
   * @param executor continues the request after a wait
   * @param minBytes the size of records for which the request waits, at least 1
   * @param maxBytes of keys and values; one record is taken even when it is larger
   * @param skipsGaps whether to pass offsets that were deleted unread
   */
  ConsumerPoll(
      Supplier<ResponseMemory> shares,
      ConsumerAssignment assignment,
      Function<TopicPartition, @Nullable Feed> feeds,
      Executor executor,
      CompletableFuture<Void> timeUp,
      CompletableFuture<Void> disconnected,
      int minBytes,
      int maxBytes,
      boolean skipsGaps,
      Converter<T> converter) {
    this.shares = shares;
    this.assignment = assignment;
    this.feeds = feeds;
    this.executor = executor;
    this.timeUp = timeUp;
    this.disconnected = disconnected;
    this.minBytes = Math.max(1, Math.min(minBytes, maxBytes));
    this.maxBytes = maxBytes;
    this.skipsGaps = skipsGaps;
    this.converter = converter;
    this.waker = assignment::wake;
  }

  /** The records that were read from one partition, starting at the consumer's position. */
  private final class Collected {
    final Cursor cursor;
    final long first;
    final List<T> records = new ArrayList<>();
    long next;
    long sizeBytes;

    Collected(Feed feed, long first) {
      this.cursor = new Cursor(feed, first, true, shares.get(), waker);
      this.first = first;
      this.next = first;
      if (!skipsGaps) {
        cursor.reportGaps(assignment.wasSought(feed.partition()));
      }
    }

    void add(Record record) {
      records.add(converter.element(cursor.partition(), record));
      next = record.offset() + 1;
      sizeBytes += record.sizeInBytes();
      bytes += record.sizeInBytes();
    }
  }

  CompletionStage<List<T>> read() {
    if (disconnected.isDone()) {
      return CompletableFuture.completedFuture(List.of());
    }
    CompletableFuture<Void> woken = assignment.changed();
    try {
      watch(assignment.readable());
      HttpFailure unreadable = collect();
      if (unreadable != null || bytes >= minBytes || timeUp.isDone()) {
        release();
        List<T> records = advance();
        if (unreadable != null && records.isEmpty()) {
          return CompletableFuture.failedFuture(unreadable);
        }
        if (!records.isEmpty() || timeUp.isDone()) {
          return CompletableFuture.completedFuture(records);
        }
        // The positions changed during the read: start again from the new ones.
        waker.run();
      } else {
        fetchRemote();
      }
    } catch (IOException | RuntimeException failure) {
      partitions.values().forEach(each -> each.cursor.close());
      release();
      return CompletableFuture.failedFuture(failure);
    }
    return CompletableFuture.anyOf(woken, timeUp, disconnected)
        .thenComposeAsync(
            _ -> {
              release();
              return read();
            },
            executor);
  }

  /** Keeps the records that were collected so far, except where the position has changed. */
  private void watch(Map<TopicPartition, Long> from) {
    Map<TopicPartition, Collected> known = partitions;
    Map<TopicPartition, Collected> next = new LinkedHashMap<>();
    partitions = next;
    from.forEach((partition, offset) -> {
      Feed feed = feeds.apply(partition);
      if (feed != null) {
        Collected before = known.get(partition);
        next.put(
            partition,
            before != null && before.first == offset && before.cursor.feed().equals(feed)
                ? before
                : new Collected(feed, offset));
        // Registered before the read, so that records that arrive during it wake the request.
        feed.watch(waker);
      }
    });
    bytes = next.values().stream().mapToLong(each -> each.sizeBytes).sum();
  }

  private void release() {
    partitions.values().forEach(each -> each.cursor.feed().unwatch(waker));
  }

  /**
   * Collects the available records, up to the first one that is deleted or cannot be converted.
   *
   * @return the reason why that record cannot be returned, or null
   */
  private @Nullable HttpFailure collect() throws IOException {
    for (Collected each : partitions.values()) {
      Cursor cursor = each.cursor;
      try {
        while (bytes < maxBytes && !cursor.needsFetch() && cursor.fill()) {
          boolean hasMore = true;
          while (hasMore && bytes < maxBytes) {
            hasMore = cursor.poll(converter.usesSchemas(), each::add);
          }
        }
        // Offsets without records, such as transaction markers, may follow the last record.
        each.next = cursor.next();
      } catch (HttpFailure failure) {
        cursor.close();
        return failure;
      }
      if (bytes >= maxBytes) {
        cursor.close();
      }
    }
    return null;
  }

  /**
   * Advances the positions, and returns the records of partitions that were not moved or revoked.
   */
  private List<T> advance() {
    List<T> records = new ArrayList<>();
    partitions.forEach((partition, each) -> {
      if (assignment.move(partition, each.cursor.feed().topicId(), each.first, each.next)) {
        records.addAll(each.records);
      }
    });
    partitions = Map.of();
    return records;
  }

  /**
   * Fetches from another node, one partition at a time, because the response is held in memory
   * until it is read. That partition then comes last, so that one without a leader delays no other.
   */
  private void fetchRemote() throws IOException {
    boolean isRequesting = partitions.values().stream().anyMatch(each -> each.cursor.isFetching());
    for (Collected each : partitions.values()) {
      if (isRequesting) {
        return;
      }
      Cursor cursor = each.cursor;
      isRequesting = cursor.needsFetch() && !cursor.fill() && cursor.isFetching();
      if (isRequesting) {
        assignment.putLast(cursor.partition());
      }
    }
  }
}
