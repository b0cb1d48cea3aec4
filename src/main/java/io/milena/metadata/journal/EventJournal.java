package io.milena.metadata.journal;

import io.milena.common.files.AtomicFileWriter;
import io.milena.common.files.PageCache;
import io.milena.common.files.ResourceShortage;
import io.milena.common.threads.Threads;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the events of all persistent actors of a node in one sequence of segment files. A single
 * writer thread takes all pending requests, writes them with one call, makes them durable with one
 * flush (group commit), and only then completes them. This class is thread-safe.
 *
 * <p>A write that fails for lack of disk space or file descriptors is rolled back and rejected. The
 * journal remains usable, and the next write may succeed. After any other failure the state on disk
 * is unknown, so all requests are rejected until the journal is reopened. A segment is deleted once
 * it contains no live events.
 */
final class EventJournal implements Closeable {
  /**
   * The maximum number of requests queued for the writer; further ones are rejected. Each actor has
   * at most one outstanding.
   */
  static final int QUEUED_REQUESTS_MAX = 65_536;

  /** The maximum number of requests in one group commit, which bounds the size of a flush. */
  private static final int GROUP_MAX = 1_024;

  /** The number of frames read at a time, so that a long replay does not block writes. */
  private static final int REPLAY_FRAMES = 64;

  /**
   * The preallocated space, enough for several hundred metadata changes of 100 to 300 bytes each.
   */
  static final int RESERVE_BYTES = 128 << 10;

  private static final Logger LOG = LoggerFactory.getLogger(EventJournal.class);

  /** A request for the writer thread. */
  private sealed interface Request {
    CompletableFuture<?> reply();
  }

  private record Write(
      JournalFrame.Events frame, ByteBuffer encoded, CompletableFuture<@Nullable Void> reply)
      implements Request {}

  private record Delete(String persistenceId, long to, CompletableFuture<@Nullable Void> reply)
      implements Request {}

  private record Query(QueryAction action, CompletableFuture<?> reply) implements Request {}

  private record Stop(CompletableFuture<@Nullable Void> reply) implements Request {}

  /** A write failed for lack of disk space or file descriptors, and left nothing in the journal. */
  private static final class ResourceShortageException extends IOException {
    private static final long serialVersionUID = 1;

    ResourceShortageException(ResourceShortage shortage, IOException cause) {
      super(shortage.remedy(), cause);
    }

    /** Wraps the failure if a resource shortage caused it, and otherwise returns it unchanged. */
    static IOException of(IOException failure) {
      ResourceShortage shortage = ResourceShortage.of(failure);
      return shortage == null ? failure : new ResourceShortageException(shortage, failure);
    }
  }

  private interface QueryAction {
    void run() throws IOException;
  }

  private final Path directory;
  private final int segmentBytes;
  private final int reserveBytes;
  private final Disk disk;
  private final FileChannel lockChannel;
  private final LinkedBlockingQueue<Request> queue = new LinkedBlockingQueue<>(QUEUED_REQUESTS_MAX);
  private final JournalIndex index = new JournalIndex();
  private final List<JournalSegment> sealed = new ArrayList<>();
  private JournalSegment active;
  private volatile @Nullable IOException failure;
  private final CompletableFuture<IOException> failed = new CompletableFuture<>();
  private volatile boolean isClosed;

  /**
   * Whether the last write failed for lack of disk space or file descriptors. Writer thread only.
   */
  private boolean isFull;

  /** Whether the active segment's directory entry is durable. Writer thread only. */
  private boolean isDirectoryFlushed = true;

  /**
   * Whether the last attempt to preallocate the reserve failed for lack of space. Writer thread
   * only.
   */
  private boolean isReserveUnavailable;

  /** Whether a thread of its own serves the requests. Otherwise, the caller's thread does. */
  private boolean hasWriter;

  /**
   * Opens a journal. Reads its segments, truncates a torn final write, and makes the rest durable.
   *
   * @param segmentBytes the size at which a new segment is rolled
   * @throws JournalCorruptedException if acknowledged data is corrupt
   */
  EventJournal(Path directory, int segmentBytes, Disk disk) throws IOException {
    this(directory, segmentBytes, RESERVE_BYTES, disk, Map.of());
    hasWriter = true;
    Threads.platform("journal-writer").start(this::writeLoop);
  }

  /**
   * Opens a journal without a writer thread. Each request is complete when its method returns, and
   * only one thread may use the journal.
   *
   * @param reserveBytes the space to preallocate
   * @param acknowledged the sequence number that each actor is known to have stored. A journal that
   *     ends earlier is corrupt, and is left unchanged.
   */
  EventJournal(
      Path directory, int segmentBytes, int reserveBytes, Disk disk, Map<String, Long> acknowledged)
      throws IOException {
    this.directory = Files.createDirectories(directory);
    this.segmentBytes = segmentBytes;
    this.reserveBytes = reserveBytes;
    this.disk = disk;
    lockChannel = lock(directory);
    try {
      active = load(acknowledged);
    } catch (IOException | RuntimeException e) {
      for (JournalSegment segment : sealed) {
        segment.close();
      }
      lockChannel.close();
      throw e;
    }
  }

  /** Appends events atomically. The future completes when they are durable. */
  CompletableFuture<@Nullable Void> write(String persistenceId, List<StoredEvent> events) {
    var reply = new CompletableFuture<@Nullable Void>();
    var frame = new JournalFrame.Events(persistenceId, List.copyOf(events));
    enqueue(new Write(frame, frame.encode(), reply));
    return reply;
  }

  /**
   * Deletes the events up to and including {@code to}. The future completes when the deletion is
   * durable.
   */
  CompletableFuture<@Nullable Void> deleteTo(String persistenceId, long to) {
    var reply = new CompletableFuture<@Nullable Void>();
    enqueue(new Delete(persistenceId, to, reply));
    return reply;
  }

  /**
   * Returns the highest sequence number ever used, or 0 if there is none. The result reflects all
   * earlier writes.
   */
  CompletableFuture<Long> highest(String persistenceId) {
    var reply = new CompletableFuture<Long>();
    enqueue(new Query(() -> reply.complete(index.highest(persistenceId)), reply));
    return reply;
  }

  /**
   * Passes events to the consumer in order. The consumer is not called on the writer thread.
   *
   * @param from the first sequence number, inclusive
   * @param to the last sequence number, inclusive
   * @param countMax the maximum number of events
   */
  CompletableFuture<@Nullable Void> replay(
      String persistenceId, long from, long to, long countMax, Consumer<StoredEvent> consumer) {
    if (from > to || countMax <= 0) {
      return CompletableFuture.completedFuture(null);
    }
    var page = new CompletableFuture<List<StoredEvent>>();
    enqueue(new Query(() -> page.complete(read(persistenceId, from, to)), page));
    return page.thenComposeAsync(events -> {
      long left = countMax;
      long next = from;
      for (StoredEvent event : events) {
        if (left == 0) {
          break;
        }
        consumer.accept(event);
        next = event.sequenceNumber() + 1;
        left--;
      }
      return events.isEmpty()
          ? CompletableFuture.completedFuture(null)
          : replay(persistenceId, next, to, left, consumer);
    });
  }

  /** Waits for the pending requests to complete, then closes the files. */
  @Override
  public void close() {
    if (isClosed) {
      return;
    }
    var reply = new CompletableFuture<@Nullable Void>();
    isClosed = true;
    if (!hasWriter) {
      closeFiles();
      return;
    }
    try {
      queue.put(new Stop(reply));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return;
    }
    reply.join();
  }

  private void enqueue(Request request) {
    IOException cause = failure;
    if (cause != null) {
      request.reply().completeExceptionally(failed(cause));
    } else if (isClosed) {
      request
          .reply()
          .completeExceptionally(new IllegalStateException("Journal " + directory + " is closed"));
    } else if (!hasWriter) {
      serve(List.of(request));
    } else if (!queue.offer(request)) {
      request
          .reply()
          .completeExceptionally(
              new IllegalStateException(
                  QUEUED_REQUESTS_MAX
                      + " requests are already queued for journal "
                      + directory
                      + "; the disk may be too slow"));
    }
  }

  private void writeLoop() {
    var group = new ArrayList<Request>();
    boolean isStopping = false;
    while (!isStopping) {
      group.clear();
      try {
        group.add(queue.take());
      } catch (InterruptedException _) {
        continue;
      }
      queue.drainTo(group, GROUP_MAX - 1);
      isStopping = serve(group);
    }
  }

  /** Processes a group of requests and returns whether it contained the stop request. */
  private boolean serve(List<Request> group) {
    IOException earlier = failure;
    try {
      if (earlier != null) {
        reject(group, earlier);
      } else {
        commit(group);
      }
      for (Request request : group) {
        switch (request) {
          case Write(_, _, var reply) -> reply.complete(null);
          case Delete(_, _, var reply) -> reply.complete(null);
          case Query query -> runQuery(query);
          case Stop _ -> {}
        }
      }
      if (earlier == null && group.stream().anyMatch(Delete.class::isInstance)) {
        reclaim();
      }
    } catch (ResourceShortageException e) {
      rejectTemporarily(group, e);
    } catch (IOException | RuntimeException | Error e) {
      // Catch Error too: if the writer thread died silently, every later request would hang.
      fail(group, e instanceof IOException io ? io : new IOException(e));
    }
    for (Request request : group) {
      if (request instanceof Stop(var reply)) {
        closeFiles();
        var late = new ArrayList<Request>();
        queue.drainTo(late);
        reject(late, new IOException("closed"));
        reply.complete(null);
        return true;
      }
    }
    return false;
  }

  private void commit(List<Request> group) throws IOException {
    var frames = new ArrayList<JournalFrame>();
    var encoded = new ArrayList<ByteBuffer>();
    for (Request request : group) {
      switch (request) {
        case Write(var frame, var bytes, _) -> {
          frames.add(frame);
          encoded.add(bytes);
        }
        case Delete(String id, long to, _) -> {
          long highest = highestWith(frames, id);
          var deletion = new JournalFrame.Deletion(id, Math.min(to, highest), highest);
          frames.add(deletion);
          encoded.add(deletion.encode());
        }
        case Query _, Stop _ -> {}
      }
    }
    append(frames, encoded);
  }

  /** Returns the highest sequence number, including the frames that are about to be written. */
  private long highestWith(List<JournalFrame> frames, String persistenceId) {
    long highest = index.highest(persistenceId);
    for (JournalFrame frame : frames) {
      if (frame instanceof JournalFrame.Events(String id, var events) && id.equals(persistenceId)) {
        highest = Math.max(highest, events.getLast().sequenceNumber());
      }
    }
    return highest;
  }

  private void append(List<? extends JournalFrame> frames, List<ByteBuffer> encoded)
      throws IOException {
    if (frames.isEmpty()) {
      return;
    }
    if (ensureReserve() && active.sizeBytes() >= segmentBytes) {
      roll();
    }
    flushDirectoryIfNeeded();
    var locations = write(encoded.toArray(ByteBuffer[]::new));
    disk.force(active.channel());
    if (isFull) {
      isFull = false;
      LOG.info("Journal {} is writable again", directory);
    }
    for (int i = 0; i < locations.length; i++) {
      index.add(frames.get(i), locations[i]);
    }
  }

  /**
   * Ensures that the active segment has preallocated space. An operation that frees a full disk,
   * such as deleting a topic, must itself be written first. (etcd preallocates its log for the same
   * reason.)
   *
   * @return false if there is no space for the reserve, in which case no new segment can be rolled
   *     either
   */
  private boolean ensureReserve() throws IOException {
    if (active.reservedBytes() >= reserveBytes / 2) {
      return true;
    }
    try {
      active.reserve(reserveBytes);
      isReserveUnavailable = false;
      return true;
    } catch (IOException e) {
      if (ResourceShortage.of(e) == null) {
        throw e;
      }
      if (!isReserveUnavailable) {
        isReserveUnavailable = true;
        LOG.warn(
            "Journal {} is out of disk space and is using its remaining {} reserved bytes, which"
                + " are intended for deleting topics or reducing their retention",
            directory,
            active.reservedBytes());
      }
      return false;
    }
  }

  /**
   * Appends frames without flushing them. If the disk is full, the partial write is rolled back.
   */
  private JournalSegment.Location[] write(ByteBuffer[] encoded) throws IOException {
    JournalSegment.End before = active.end();
    try {
      return active.append(encoded);
    } catch (IOException e) {
      if (ResourceShortage.of(e) == null) {
        throw e;
      }
      // The partial write is only in the page cache and has not been read, so it is safe to roll
      // back.
      active.restore(before);
      throw ResourceShortageException.of(e);
    }
  }

  /**
   * Rolls a new segment. If a resource shortage prevents that, the current segment stays active.
   */
  private void roll() throws IOException {
    active.trim();
    disk.force(active.channel());
    try {
      JournalSegment next = JournalSegment.open(directory, active.number() + 1);
      sealed.add(active);
      active = next;
      isDirectoryFlushed = false;
    } catch (IOException e) {
      if (ResourceShortage.of(e) == null) {
        throw e;
      }
    }
    ensureReserve();
  }

  /**
   * Flushes the directory after a roll, so that a crash cannot lose the new segment and its
   * content.
   */
  private void flushDirectoryIfNeeded() throws IOException {
    if (!isDirectoryFlushed) {
      try {
        disk.forceDirectory(directory);
      } catch (IOException e) {
        throw ResourceShortageException.of(e);
      }
      isDirectoryFlushed = true;
    }
  }

  /**
   * Deletes sealed segments that have no live events, after rewriting the deletion markers that
   * only they contain.
   */
  private void reclaim() throws IOException {
    for (JournalSegment segment : List.copyOf(sealed)) {
      if (segment.liveFrames == 0) {
        List<JournalFrame.Deletion> deletions = index.deletionsIn(segment);
        append(deletions, deletions.stream().map(JournalFrame::encode).toList());
        sealed.remove(segment);
        segment.delete();
      }
    }
  }

  /** Returns the first events in a range of sequence numbers. Writer thread only. */
  List<StoredEvent> read(String persistenceId, long from, long to) throws IOException {
    var found = new ArrayList<StoredEvent>();
    long first = Math.max(from, index.deletedTo(persistenceId) + 1);
    for (var location : index.locate(persistenceId, first, REPLAY_FRAMES)) {
      if (location.segment().read(location) instanceof JournalFrame.Events(_, var events)) {
        for (StoredEvent event : events) {
          if (event.sequenceNumber() >= first && event.sequenceNumber() <= to) {
            found.add(event);
          }
        }
      }
    }
    return found;
  }

  private void runQuery(Query query) {
    try {
      query.action().run();
    } catch (IOException | RuntimeException e) {
      // An unreadable frame affects only the actor that it belongs to.
      query.reply().completeExceptionally(e);
    }
  }

  private void rejectTemporarily(List<Request> group, ResourceShortageException cause) {
    if (!isFull) {
      isFull = true;
      LOG.error(
          "Failed to write to journal {}; the next change will try again: {}",
          directory,
          cause.getMessage());
    }
    for (Request request : group) {
      if (request instanceof Query query) {
        runQuery(query);
      } else if (!(request instanceof Stop)) {
        request
            .reply()
            .completeExceptionally(
                new IllegalStateException(
                    "Journal " + directory + " cannot be written now: " + cause.getMessage(),
                    cause));
      }
    }
  }

  /**
   * Returns a stage that completes with the cause when the journal fails permanently. Lack of disk
   * space is not a permanent failure.
   */
  CompletionStage<IOException> failed() {
    return failed;
  }

  private void fail(List<Request> group, IOException cause) {
    failure = cause;
    failed.complete(cause);
    LOG.error(
        "Failed to write to journal {}; it will reject all further requests", directory, cause);
    reject(group, cause);
  }

  private void reject(List<Request> group, IOException cause) {
    group.stream()
        .filter(request -> !(request instanceof Stop))
        .forEach(request -> request.reply().completeExceptionally(failed(cause)));
  }

  private IllegalStateException failed(IOException cause) {
    return new IllegalStateException(
        "Journal " + directory + " could not be written; restart the node once its disk works",
        cause);
  }

  private JournalSegment load(Map<String, Long> acknowledged) throws IOException {
    List<Long> numbers = JournalSegment.numbersIn(directory);
    for (long number : numbers) {
      boolean isLast = number == numbers.getLast();
      JournalSegment segment = JournalSegment.open(directory, number);
      sealed.add(segment);
      var lastGroup = new ArrayDeque<Long>();
      long intactBytes =
          segment.scan(
              0,
              (frame, location) -> {
                index.add(frame, location);
                lastGroup.addLast(location.positionBytes());
                if (lastGroup.size() > GROUP_MAX) {
                  lastGroup.removeFirst();
                }
              });
      if (isLast) {
        checkComplete(
            acknowledged, segment.file() + " is corrupt at byte " + intactBytes + " or ends there");
      }
      if (isLast && segment.isZeroFrom(intactBytes)) {
        segment.setEnd(intactBytes);
      } else if (intactBytes < segment.sizeBytes()) {
        if (!isLast || isAcknowledged(segment, intactBytes)) {
          throw new JournalCorruptedException(
              segment.file() + " is corrupt at byte " + intactBytes);
        }
        LOG.warn(
            "Truncating {}: discarding {} bytes of an incomplete write that was never acknowledged",
            segment.file(),
            segment.sizeBytes() - intactBytes);
        segment.truncate(intactBytes);
      }
      if (isLast) {
        // A killed process may have left its last write, or this segment, in the page cache only.
        // If the flush of that write has failed, another flush alone would not write it.
        PageCache.markDirty(segment.file(), lastGroup.isEmpty() ? 0 : lastGroup.getFirst());
        disk.force(segment.channel());
        flushDirectories();
        return sealed.removeLast();
      }
    }
    checkComplete(acknowledged, directory + " has no segment");
    JournalSegment first = JournalSegment.open(directory, 1);
    flushDirectories();
    return first;
  }

  private void flushDirectories() throws IOException {
    disk.forceDirectory(directory);
    AtomicFileWriter.syncDirectory(directory.getParent());
  }

  private void checkComplete(Map<String, Long> acknowledged, String damage) {
    acknowledged.forEach((persistenceId, sequenceNumber) -> {
      if (index.highest(persistenceId) < sequenceNumber) {
        throw new JournalCorruptedException(
            "%s: the last intact event is %d, but event %d had been stored"
                .formatted(damage, index.highest(persistenceId), sequenceNumber));
      }
    });
  }

  /**
   * Returns whether a corrupt frame had been acknowledged, and so is not a torn write. An actor
   * writes its events one at a time. If one of its events follows the corrupt frame and the
   * preceding event is missing, then that preceding event and everything before it had been
   * durable.
   */
  private boolean isAcknowledged(JournalSegment segment, long corruptFrame) throws IOException {
    var missing = new ArrayList<JournalFrame>();
    segment.scan(
        segment.positionAfter(corruptFrame),
        (frame, _) -> {
          if (frame instanceof JournalFrame.Events(String id, var events)
              && events.getFirst().sequenceNumber() > index.highest(id) + 1) {
            missing.add(frame);
          }
        });
    return !missing.isEmpty();
  }

  private void closeFiles() {
    try {
      for (JournalSegment segment : sealed) {
        segment.close();
      }
      active.trim();
      active.close();
      lockChannel.close();
    } catch (IOException e) {
      LOG.warn("Failed to close journal {}", directory, e);
    }
  }

  private static FileChannel lock(Path directory) throws IOException {
    FileChannel channel =
        FileChannel.open(
            directory.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    try {
      FileLock lock = channel.tryLock();
      if (lock != null) {
        return channel;
      }
    } catch (OverlappingFileLockException _) {
      // This process already holds the lock. Fail as if another process held it.
    }
    channel.close();
    throw new IOException(
        "Journal "
            + directory
            + " is in use by another process: stop it, or use another directory");
  }
}
