package io.milena.http.stream;

import io.milena.http.HttpFailure;
import io.milena.http.transport.ResponseMemory;
import io.milena.http.view.Rendering;
import io.milena.storage.batch.BatchReader;
import io.milena.storage.batch.LogRecord;
import io.milena.storage.batch.OversizedRecordException;
import io.milena.storage.segment.RemoteReadException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/**
 * A reader's position in one partition. While records are buffered, it holds one chunk of the log:
 * {@value #READ_BYTES} bytes or a single larger batch. Otherwise it holds only an offset. Remote
 * data is fetched asynchronously and buffered when it arrives. The open batch counts as {@link
 * ResponseMemory}, so a reader that does not exhaust a chunk must close the cursor.
 */
public final class Cursor {

  /** The approximate size of a chunk. */
  public static final int READ_BYTES = 64 * 1024;

  /**
   * A decompressor's window counts as at most this part of its budget, which then admits two of the
   * largest windows, and still has room for the readers of small batches.
   */
  private static final int WINDOWS_PER_BUDGET = 4;

  private final Feed feed;
  private final boolean committedOnly;
  private final Runnable arrival;
  private long next;

  /** The lowest position whose deletion fails a read. Below it, the cursor skips to the start. */
  private long gapsReportedFrom = Long.MAX_VALUE;

  private volatile boolean fetching;

  /** The latest wait for tiered storage. */
  private @Nullable CompletionStage<?> download;

  private volatile Feed.@Nullable Chunk arrived;
  private @Nullable Iterator<? extends RecordBatch> batches;
  private final ResponseMemory memory;
  private @Nullable BatchReader records;
  private long batchEnd;
  private @Nullable String transaction;
  private boolean hasSeenTransactions;

  /**
   * Whether the current chunk is read with {@code read_committed}. Only such a read returns the
   * aborted transactions, so an uncommitted reader also uses it below the last stable offset.
   */
  private boolean isStable;

  private ArrayDeque<Feed.Aborted> aborted = new ArrayDeque<>(0);
  private Set<Long> abortedProducers = Set.of();

  /**
   * Creates a cursor.
   *
   * @param next the first offset to read
   * @param committedOnly whether to skip aborted records and stop at the last stable offset
   * @param memory an empty share in which the open batch counts
   * @param arrival runs on any thread when a remote fetch completes and {@link #fill} should be
   *     called again
   */
  public Cursor(
      Feed feed, long next, boolean committedOnly, ResponseMemory memory, Runnable arrival) {
    this.feed = feed;
    this.next = next;
    this.committedOnly = committedOnly;
    this.memory = memory;
    this.arrival = arrival;
  }

  /**
   * Makes {@link #fill} fail instead of passing offsets that have been deleted.
   *
   * @param isZeroLogStart whether position 0 means the log start, wherever that is
   */
  public void reportGaps(boolean isZeroLogStart) {
    gapsReportedFrom = isZeroLogStart ? 1 : 0;
  }

  public TopicPartition partition() {
    return feed.partition();
  }

  public Feed feed() {
    return feed;
  }

  /** Returns the next offset to read. */
  public long next() {
    return next;
  }

  /**
   * Returns why {@code read_committed} consumers do not see the record that was polled last.
   *
   * @return "aborted"; "pending" for a transactional record at or after the last stable offset;
   *     null for a committed or non-transactional record
   */
  public @Nullable String transaction() {
    return transaction;
  }

  private boolean needsStableRead() {
    return committedOnly || (hasSeenTransactions && next < feed.end(true));
  }

  /** Returns whether a remote fetch is in flight. */
  public boolean isFetching() {
    return fetching;
  }

  /** Returns whether the next chunk requires a remote fetch, which may already be in flight. */
  public boolean needsFetch() {
    return feed instanceof RemoteFeed remote
        && arrived == null
        && remote.newestWith(next, needsStableRead()) == null;
  }

  /**
   * Loads the next chunk of the log.
   *
   * @return false if there is nothing to read now
   * @throws HttpFailure 410 after {@link #reportGaps}, if the next offset has been deleted
   */
  public boolean fill() throws IOException {
    while (true) {
      if (!fetching && arrived == null) {
        isStable = needsStableRead();
      }
      Feed.Chunk chunk =
          switch (feed) {
            case LocalFeed local -> readLocal(local);
            case RemoteFeed remote -> fetchRemote(remote);
          };
      if (chunk == null) {
        return false;
      }
      if (chunk.from() > next && next >= gapsReportedFrom) {
        throw HttpFailure.deleted(partition(), next, chunk.from());
      }
      next = Math.max(next, chunk.from());
      if (!isStable && hasTransactions(chunk)) {
        hasSeenTransactions = true;
        if (needsStableRead()) {
          continue;
        }
      }
      Iterator<? extends RecordBatch> started = chunk.batches().iterator();
      if (!started.hasNext()) {
        next = Math.max(next, chunk.end());
      } else {
        batches = started;
        aborted = new ArrayDeque<>(chunk.aborted());
        abortedProducers = aborted.isEmpty() ? Set.of() : new HashSet<>();
        return true;
      }
    }
  }

  private Feed.@Nullable Chunk readLocal(LocalFeed local) throws IOException {
    try {
      return local.read(next, READ_BYTES, isStable);
    } catch (RemoteReadException remote) {
      if (!remote.retry().equals(download)) {
        download = remote.retry();
        var _ = remote.retry().thenRun(arrival);
      }
      return null;
    }
  }

  private static boolean hasTransactions(Feed.Chunk chunk) {
    for (RecordBatch batch : chunk.batches()) {
      if (batch.isTransactional()) {
        return true;
      }
    }
    return false;
  }

  /** Returns the fetched chunk. If there is none, starts a fetch if needed and returns null. */
  private Feed.@Nullable Chunk fetchRemote(RemoteFeed remote) {
    Feed.Chunk known = arrived;
    arrived = null;
    if (known == null && !fetching) {
      known = remote.newestWith(next, isStable);
    }
    if (known != null || fetching) {
      return known;
    }
    long end = remote.end(isStable);
    if (end == Feed.UNKNOWN || next < end) {
      fetching = true;
      remote
          .fetch(next, READ_BYTES, isStable)
          .whenComplete((region, failure) -> {
            if (failure == null && makesProgress(region)) {
              arrived = region;
              arrived();
            } else {
              // There is no leader, or the new leader does not know its high watermark yet.
              remote.later(this::arrived);
            }
          });
    }
    return null;
  }

  private boolean makesProgress(Feed.Chunk chunk) {
    return chunk.end() > next || chunk.from() > next || chunk.batches().iterator().hasNext();
  }

  private void arrived() {
    fetching = false;
    arrival.run();
  }

  /**
   * Returns the next buffered record, or null if the chunk is exhausted. This is for readers that
   * have their own limit on concurrency.
   *
   * @throws HttpFailure 503 if memory is short. The caller may continue later with {@link #fill}.
   */
  public @Nullable LogRecord poll() {
    BatchReader reader = advance();
    if (reader == null) {
      return null;
    }
    requireCapacityFor(reader.sizeBytes());
    next = reader.offset() + 1;
    return reader.read();
  }

  /**
   * Passes the next buffered record to an action once {@link Rendering} admits it. If this method
   * throws, the record remains the next one, and the caller may continue with {@link #fill}.
   *
   * @return false if the chunk is exhausted
   * @throws HttpFailure 503 if memory is short, 422 if the action needs an oversized record
   */
  public boolean poll(boolean usesSchemas, Consumer<LogRecord> action) {
    BatchReader reader = advance();
    if (reader == null) {
      return false;
    }
    try (var _ = Rendering.admit(memory, reader.sizeBytes(), usesSchemas)) {
      next = reader.offset() + 1;
      action.accept(reader.read());
      return true;
    } catch (RuntimeException failure) {
      next = reader.offset();
      close();
      throw failure instanceof OversizedRecordException oversized
          ? HttpFailure.oversized(partition(), oversized)
          : failure;
    }
  }

  /** Returns a reader that is at the next buffered record, or null if there is none. */
  private @Nullable BatchReader advance() {
    while (true) {
      if (records != null) {
        if (records.advanceTo(next)) {
          return records;
        }
        records.close();
        records = null;
        // Compaction may have removed the last records of a batch.
        next = Math.max(next, batchEnd);
      }
      if (batches == null || !batches.hasNext()) {
        memory.resize(0);
        batches = null;
        return null;
      }
      RecordBatch batch = batches.next();
      if (isWanted(batch)) {
        open(batch);
      } else {
        next = Math.max(next, batch.nextOffset());
      }
      batchEnd = batch.nextOffset();
    }
  }

  private void open(RecordBatch batch) {
    batch.ensureValid();
    long heldBytes = Math.max(READ_BYTES, batch.sizeInBytes()) + BatchReader.bufferBytes(batch);
    long windowBytes =
        Math.min(BatchReader.windowBytes(batch), memory.limitBytes() / WINDOWS_PER_BUDGET);
    // The sum would make the smallest zstd batch count as large data.
    requireCapacityFor(Math.max(heldBytes, windowBytes));
    memory.resize(heldBytes + windowBytes);
    records = BatchReader.openReserved(batch);
  }

  private void requireCapacityFor(long sizeBytes) {
    if (!memory.hasCapacityFor(sizeBytes)) {
      close();
      throw HttpFailure.overBudget(memory.rejection());
    }
  }

  private boolean isWanted(RecordBatch batch) {
    while (!aborted.isEmpty() && aborted.peek().firstOffset() <= batch.lastOffset()) {
      abortedProducers.add(aborted.remove().producerId());
    }
    if (batch.isControlBatch()) {
      if (abortedProducers.contains(batch.producerId()) && isAbort(batch)) {
        abortedProducers.remove(batch.producerId());
      }
      return false;
    }
    transaction = null;
    if (batch.isTransactional() && !isStable) {
      transaction = "pending";
    } else if (batch.isTransactional() && abortedProducers.contains(batch.producerId())) {
      transaction = "aborted";
    }
    return !committedOnly || transaction == null;
  }

  private static boolean isAbort(RecordBatch batch) {
    Iterator<Record> markers = batch.iterator();
    return markers.hasNext()
        && ControlRecordType.parse(markers.next().key()) == ControlRecordType.ABORT;
  }

  /** Releases the buffered data. */
  public void close() {
    batches = null;
    arrived = null;
    memory.resize(0);
    BatchReader open = records;
    if (open != null) {
      open.close();
      records = null;
    }
  }
}
