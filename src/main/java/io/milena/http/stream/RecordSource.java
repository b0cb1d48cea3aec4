package io.milena.http.stream;

import akka.stream.Attributes;
import akka.stream.Outlet;
import akka.stream.SourceShape;
import akka.stream.stage.AbstractOutHandler;
import akka.stream.stage.AsyncCallback;
import akka.stream.stage.GraphStage;
import akka.stream.stage.GraphStageLogic;
import akka.stream.stage.TimerGraphStageLogic;
import io.milena.http.HttpFailure;
import io.milena.http.transport.HttpSocket;
import io.milena.http.transport.ResponseMemory;
import io.milena.http.view.DecodedRecord;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.TopicImage;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.SequencedSet;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The source of a stream's records. It reads the log only on demand, one chunk at a time and
 * round-robin across partitions, so a stalled reader holds just one chunk. While idle, it holds one
 * listener per partition and no thread.
 *
 * @param <T> the type of the emitted elements
 */
final class RecordSource<T> extends GraphStage<SourceShape<T>> {

  private static final Logger LOG = LoggerFactory.getLogger(RecordSource.class);
  private static final int CHUNK_BYTES = 64 * 1024;

  /** The number of filtered-out bytes after which the stream yields to others. */
  private static final int REJECTED_BYTES_MAX = 256 * 1024;

  private static final Duration KEEP_ALIVE = Duration.ofSeconds(15);
  private static final Object KEEP_ALIVE_TIMER = "keep-alive";
  private static final Duration COMMIT = Duration.ofSeconds(5);
  private static final Object COMMIT_TIMER = "commit";
  private static final Duration MEMORY_WAIT = Duration.ofMillis(200);
  private static final Object MEMORY_TIMER = "memory";
  private static final Duration RELEASE_CHECK = Duration.ofSeconds(1);
  private static final Object RELEASE_TIMER = "release";

  private final StreamContext context;
  private final StreamPlan plan;
  private final String tenant;
  private final HttpSocket socket;
  private final Supplier<Encoder<T>> encoders;
  private final Outlet<T> out = Outlet.create("RecordSource.out");

  RecordSource(
      StreamContext context, StreamPlan plan, HttpSocket socket, Supplier<Encoder<T>> encoders) {
    this.socket = socket;
    this.context = context;
    this.plan = plan;
    this.tenant = plan.apis().client().tenant();
    this.encoders = encoders;
  }

  @Override
  public SourceShape<T> shape() {
    return SourceShape.of(out);
  }

  @Override
  public GraphStageLogic createLogic(Attributes attributes) {
    return new Logic();
  }

  private ResponseMemory newShare() {
    return ResponseMemory.ofStream(context.node().memory(), tenant);
  }

  /** One partition that the stream reads. */
  private static final class PartitionReader implements Runnable {
    final Cursor cursor;
    final long end;
    private final long first;
    private final Queue<PartitionReader> ready;
    private final Runnable wake;
    private final AtomicBoolean queued = new AtomicBoolean();

    PartitionReader(
        Feed feed,
        long first,
        boolean committedOnly,
        long end,
        ResponseMemory memory,
        Queue<PartitionReader> ready,
        Runnable wake) {
      this.cursor = new Cursor(feed, first, committedOnly, memory, this);
      this.end = end;
      this.first = first;
      this.ready = ready;
      this.wake = wake;
    }

    /** Signals that new data may be available. May be called from any thread. */
    @Override
    public void run() {
      if (queued.compareAndSet(false, true)) {
        ready.add(this);
        wake.run();
      }
    }

    void taken() {
      queued.set(false);
    }

    boolean isAtEnd() {
      return cursor.next() >= end;
    }

    /**
     * Returns the offset to resume from, excluding unsent records that were read beyond the end.
     */
    long position() {
      return Math.min(cursor.next(), Math.max(first, end));
    }
  }

  private final class Logic extends TimerGraphStageLogic {

    private final Encoder<T> encoder = encoders.get();

    /** The partitions, in the order in which positions list them. */
    private final Map<TopicPartition, PartitionReader> readings = new TreeMap<>(Positions.ORDER);

    private final Queue<PartitionReader> ready = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean signalled = new AtomicBoolean();
    private final Runnable wake = this::signal;
    private final Runnable topicsChanged = this::topicsChanged;
    private final AtomicBoolean topicsStale = new AtomicBoolean();
    private @Nullable AsyncCallback<Runnable> callback;
    private @Nullable GroupStreamReader shared;
    private @Nullable PartitionReader current;

    /** The partition with a remote fetch in flight, followed by those queued for one. */
    private @Nullable PartitionReader fetching;

    private final SequencedSet<PartitionReader> fetchQueue = new LinkedHashSet<>();
    private long left = plan.limit().orElse(Long.MAX_VALUE);

    /** The text in the encoder. */
    private final ResponseMemory encoded = newShare();

    private long rejectedBytes;

    private int uncountedBytes;
    private boolean sentSinceTick;
    private boolean hasStarted;
    private boolean introduced;

    /** The failure that ends the stream once the records before it have been sent. */
    private @Nullable HttpFailure gap;

    /** Whether only the final error remains to be sent. */
    private boolean isEnding;

    /** Whether all requested records have been sent. */
    private boolean isComplete;

    Logic() {
      super(RecordSource.this.shape());
      setHandler(
          out,
          new AbstractOutHandler() {
            @Override
            public void onPull() {
              if (shared != null) {
                shared.taken();
              }
              produce();
            }
          });
    }

    @Override
    public void preStart() {
      context.open().incrementAndGet();
      callback = createAsyncCallback(Runnable::run);
      context.topics().add(topicsChanged);
      if (!plan.group().isEmpty()) {
        share();
      }
      follow();
      hasStarted = true;
      scheduleWithFixedDelay(KEEP_ALIVE_TIMER, KEEP_ALIVE, KEEP_ALIVE);
    }

    /** Joins the group, which then determines the partitions to read. */
    private void share() {
      scheduleWithFixedDelay(COMMIT_TIMER, COMMIT, COMMIT);
      GroupStreamReader sharing =
          new GroupStreamReader(
              plan,
              this::topicId,
              new GroupStreamReader.Stage() {
                @Override
                public void run(Runnable task) {
                  within(task);
                }

                @Override
                public void changed() {
                  follow();
                  if (isAvailable(out)) {
                    produce();
                  }
                }

                @Override
                public void rejected(HttpFailure failure) {
                  LOG.debug("Closing a stream of group {}: {}", plan.group(), failure.getMessage());
                  end(failure);
                }
              });
      shared = sharing;
      sharing.start(
          context
              .members()
              .member(
                  plan.apis(),
                  plan.group(),
                  plan.sessionTimeoutMs(),
                  () ->
                      plan.topicsIn(context.node().metadata().image()).stream()
                          .map(TopicImage::name)
                          .toList(),
                  sharing));
    }

    private Uuid topicId(TopicPartition partition) {
      TopicImage topic = context.node().metadata().image().topic(partition.topic());
      return topic == null ? Uuid.ZERO_UUID : topic.id();
    }

    private void within(Runnable task) {
      AsyncCallback<Runnable> target = callback;
      if (target != null) {
        target.invoke(task);
      }
    }

    @Override
    public void postStop() {
      if (shared != null) {
        shared.leave(isComplete);
      }
      context.open().decrementAndGet();
      encoded.resize(0);
      context.topics().remove(topicsChanged);
      for (PartitionReader reading : readings.values()) {
        reading.cursor.feed().unwatch(reading);
        reading.cursor.close();
      }
    }

    @Override
    public void onTimer(Object key) {
      if (key.equals(MEMORY_TIMER)) {
        woken();
        return;
      }
      if (key.equals(RELEASE_TIMER)) {
        releaseIfBackpressured();
        return;
      }
      if (shared != null && key.equals(COMMIT_TIMER)) {
        shared.tick();
        return;
      }
      T keepAlive = sentSinceTick ? null : encoder.keepAlive();
      if (keepAlive != null && isAvailable(out)) {
        push(out, keepAlive);
      }
      sentSinceTick = false;
    }

    /** Frees the open batch for other streams. It is read again when the client continues. */
    private void releaseIfBackpressured() {
      if (current != null && !isAvailable(out) && encoded.isShort()) {
        current.cursor.close();
        putBack();
      }
      scheduleRelease();
    }

    private void scheduleRelease() {
      if (current != null && !isTimerActive(RELEASE_TIMER)) {
        scheduleOnce(RELEASE_TIMER, RELEASE_CHECK);
      }
    }

    private void topicsChanged() {
      topicsStale.set(true);
      signal();
    }

    private void signal() {
      if (callback != null && signalled.compareAndSet(false, true)) {
        within(this::woken);
      }
    }

    private void woken() {
      signalled.set(false);
      if (isEnding) {
        return;
      }
      if (topicsStale.getAndSet(false)) {
        follow();
      }
      if (isAvailable(out)) {
        produce();
      }
    }

    /** Starts reading new partitions and stops reading deleted ones. */
    private void follow() {
      MetadataImage image = context.node().metadata().image();
      String rejected = hasStarted ? plan.topics().firstDenied(image, plan.apis().client()) : null;
      if (rejected != null) {
        end(
            HttpFailure.of(
                Errors.TOPIC_AUTHORIZATION_FAILED,
                "%s may not read topic %s any more"
                    .formatted(plan.apis().client().principal(), rejected)));
        return;
      }
      Map<TopicPartition, Feed> wanted = new HashMap<>();
      for (TopicImage topic : plan.topicsIn(image)) {
        for (PartitionImage partition : topic.partitions()) {
          TopicPartition key = new TopicPartition(topic.name(), partition.partition());
          if (shared == null
              ? plan.query().reads(key.partition())
              : shared.assignment().containsKey(key)) {
            wanted.put(key, context.feeds().find(topic, partition.partition()));
          }
        }
      }
      Map<TopicPartition, PartitionReader> previous = new HashMap<>();
      readings
          .values()
          .removeIf(reading -> {
            Feed present = reading.cursor.feed();
            Feed other = wanted.get(reading.cursor.partition());
            boolean disconnected = !present.equals(other);
            if (disconnected) {
              if (shared != null && !isSameTopic(present, other)) {
                shared.deleted(reading.cursor.partition());
              }
              previous.put(reading.cursor.partition(), reading);
              present.unwatch(reading);
              reading.cursor.close();
              current = current == reading ? null : current;
              fetching = fetching == reading ? null : fetching;
            }
            return disconnected;
          });
      wanted.forEach((partition, feed) ->
          readings.computeIfAbsent(
              partition,
              _ -> {
                PartitionReader before = previous.get(partition);
                // The topic may have been recreated under the same name.
                return before != null && isSameTopic(before.cursor.feed(), feed)
                    ? read(feed, before.position(), before.end)
                    : read(feed, first(feed), plan.end(partition, feed.topicId()));
              }));
      if (hasStarted && shared == null && readings.isEmpty() && !plan.topics().isOpen()) {
        end(
            HttpFailure.of(
                Errors.UNKNOWN_TOPIC_OR_PARTITION,
                "the topics of this stream were deleted: "
                    + String.join(", ", plan.topics().names())));
      }
    }

    /** Sends the error as soon as there is demand, then completes. */
    private void end(HttpFailure failure) {
      if (isEnding) {
        return;
      }
      isEnding = true;
      T last = encoder.end(failure);
      if (last != null) {
        emit(out, last);
      }
      complete(out);
    }

    private static boolean isSameTopic(Feed feed, @Nullable Feed other) {
      return other != null && feed.topicId().equals(other.topicId());
    }

    private long first(Feed feed) {
      return shared == null
          ? plan.begin(feed.partition(), feed.topicId())
          : shared.assignment().getOrDefault(feed.partition(), 0L);
    }

    /**
     * Starts reading a partition.
     *
     * @param first the first offset to read; 0 for the log start
     * @param end the exclusive end offset
     */
    private PartitionReader read(Feed feed, long first, long end) {
      PartitionReader reading =
          new PartitionReader(
              feed, first, plan.query().committedOnly(), end, newShare(), ready, wake);
      if (!plan.skipsGaps()) {
        reading.cursor.reportGaps(
            shared == null && !plan.hasBegin(feed.partition(), feed.topicId()));
      }
      feed.watch(reading);
      reading.run();
      return reading;
    }

    private void produce() {
      if (isTimerActive(MEMORY_TIMER)) {
        return;
      }
      // A group member starts at the group's offsets, so it sends no start position.
      if (!introduced && shared == null && !readings.isEmpty()) {
        introduced = true;
        encoder.begin(this::position);
      }
      try {
        encode();
        countRead();
      } catch (HttpFailure failure) {
        putBack();
        // The records before the failure are sent first, and the next call meets it again.
        if (encoder.sizeBytes() == 0) {
          if (failure.status() == 503) {
            scheduleOnce(MEMORY_TIMER, MEMORY_WAIT);
          } else {
            end(failure);
          }
          return;
        }
      } catch (IOException | KafkaException failure) {
        LOG.warn(
            "Failed to read a stream of topics {}: {}", plan.topics().names(), failure.toString());
        failStage(failure);
        return;
      }
      if (gap != null && encoder.sizeBytes() == 0) {
        end(gap);
        return;
      }
      scheduleRelease();
      if (encoder.sizeBytes() > 0) {
        sentSinceTick = true;
        if (shared != null) {
          shared.sending(positions());
        }
        socket.holdUntilSent(newShare(), encoder.sizeBytes());
        encoded.resize(0);
        push(out, encoder.take());
      }
      // A group member commits everything on completion, so wait until the last chunk, which a
      // quota may delay, has been accepted.
      if ((left == 0 || (!plan.follow() && isAtEnd())) && (shared == null || isAvailable(out))) {
        if (shared != null) {
          shared.sending(positions());
        }
        isComplete = true;
        complete(out);
      }
    }

    /** Adds records to the output until it has a chunk, or there are no more. */
    private void encode() throws IOException {
      rejectedBytes = 0;
      while (left > 0
          && gap == null
          && encoder.sizeBytes() < CHUNK_BYTES
          && (current != null || takeNext())) {
        PartitionReader reading = Objects.requireNonNull(current);
        if (!poll(reading)) {
          putBack();
        } else if (reading.isAtEnd()) {
          reading.cursor.close();
          putBack();
        }
        if (rejectedBytes >= REJECTED_BYTES_MAX) {
          signal();
          return;
        }
      }
    }

    /** Offers the next buffered record, and returns whether there was one. */
    private boolean poll(PartitionReader reading) {
      try {
        return reading.cursor.poll(plan.decoding().usesSchemas(), record -> offer(reading, record));
      } catch (HttpFailure failure) {
        if (failure.code() != HttpFailure.INCOMPARABLE) {
          throw failure;
        }
        gap = failure; // The position stays before the record.
        return false;
      }
    }

    /** Adds a record to the output, unless it is beyond the end or the filter rejects it. */
    private void offer(PartitionReader reading, Record record) {
      DecodedRecord decoded = plan.decoding().show(record);
      boolean isInRange =
          record.offset() < reading.end && plan.query().times().contains(record.timestamp());
      if (!isInRange || !plan.query().filter().accepts(decoded)) {
        if (isInRange && !plan.skipsIncomparable()) {
          plan.query()
              .filter()
              .undecided(decoded)
              .ifPresent(field -> {
                throw HttpFailure.incomparable(
                    reading.cursor.partition(), record.offset(), field.whyIncomparable());
              });
        }
        rejectedBytes += record.sizeInBytes();
        return;
      }
      encoder.add(
          reading.cursor.partition(), decoded, this::position, reading.cursor.transaction());
      if (encoder.sizeBytes() >= CHUNK_BYTES) {
        encoded.resize(encoder.sizeBytes());
      }
      left--;
      context.records().increment();
      uncountedBytes += record.sizeInBytes();
    }

    /** Reports the records of the current partition together, which is cheaper than singly. */
    private void countRead() {
      if (current != null && uncountedBytes > 0) {
        context
            .node()
            .countRead(plan.apis().client(), current.cursor.partition().topic(), uncountedBytes);
      }
      uncountedBytes = 0;
    }

    /** Selects the next partition with data. Returns false if there is none. */
    private boolean takeNext() throws IOException {
      for (PartitionReader next = ready.poll(); next != null; next = ready.poll()) {
        // Reset before reading, so that data published from now on signals again.
        next.taken();
        if (next.cursor.needsFetch()) {
          fetchQueue.add(next);
        } else if (take(next)) {
          return true;
        }
      }
      // Fetch one at a time, because fetched data is held until it is sent. A partition without a
      // leader returns to the end of the queue.
      while (!fetchQueue.isEmpty() && (fetching == null || !fetching.cursor.isFetching())) {
        if (take(fetchQueue.removeFirst())) {
          return true;
        }
      }
      return false;
    }

    private boolean take(PartitionReader next) throws IOException {
      if (readings.get(next.cursor.partition()) != next || next.isAtEnd()) {
        return false;
      }
      try {
        if (next.cursor.fill()) {
          current = next;
          return true;
        }
      } catch (HttpFailure deleted) {
        gap = deleted;
      }
      if (next.cursor.isFetching()) {
        fetching = next;
      }
      return false;
    }

    /** Requeues the current partition after the others, since it may have more data. */
    private void putBack() {
      countRead();
      PartitionReader reading = current;
      current = null;
      if (reading != null) {
        reading.run();
      }
    }

    private boolean isAtEnd() {
      return current == null
          && (shared == null || shared.isAssigned())
          && readings.values().stream().allMatch(PartitionReader::isAtEnd);
    }

    private Map<TopicPartition, Long> positions() {
      Map<TopicPartition, Long> next = HashMap.newHashMap(readings.size());
      readings.forEach((partition, reading) -> next.put(partition, reading.position()));
      return next;
    }

    private String position() {
      Positions.Text text = new Positions.Text();
      readings.forEach((partition, reading) ->
          text.add(partition, reading.cursor.feed().topicId(), reading.position()));
      return text.toString();
    }
  }
}
