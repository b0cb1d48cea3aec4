package io.milena.replication.transport;

import io.milena.common.DiskTasks;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.MalformedFrameException;
import io.milena.network.handler.PrivateResponse;
import io.milena.replication.Divergence;
import io.milena.replication.DivergingEpoch;
import io.milena.replication.FollowerPosition;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.replication.transport.ServedPartition.Pending;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.LogView;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The fetch session of one follower node on one connection. It is confined to the connection's
 * network thread; other threads that publish views only mark the partition.
 *
 * <p>A poll completes as soon as there are records, a diverging epoch or an error to send. A high
 * watermark change alone is delayed by {@link #OFFSET_UPDATE_DELAY_MS}, so that records can
 * accompany it. Partitions are served in the order in which they became ready, and one that does
 * not fit into a response keeps its position in the queue. A partition that was served gets nothing
 * more until the follower sends its new position. Nothing runs between polls, and each partition is
 * marked at most once. A session's memory is therefore bounded by its partitions and by one
 * response, which holds the requested bytes plus one batch.
 *
 * <p>Records are read by a {@link PartitionRead} for each partition. A response contains the reads
 * that have finished, so a read that blocks delays only its own partition.
 */
final class LeaderSession
    implements ConnectionContext.Attachment, ReplicaFetchRequestReader.Sink, Runnable {

  /**
   * How long a high watermark change is delayed in the hope of sending it together with records.
   */
  static final long OFFSET_UPDATE_DELAY_MS = 5;

  /** The upper bound for the requested response size. Only a single larger batch can exceed it. */
  static final int RESPONSE_BYTES_MAX = 16 * 1024 * 1024;

  private static final int WAIT_MS_MAX = 30_000;
  private static final int UNKNOWN_NODE = -1;
  private static final Logger LOG = LoggerFactory.getLogger(LeaderSession.class);

  private final ReplicaFetchServer exchange;
  private final ConnectionContext connection;
  private final ServedPartitions partitions = new ServedPartitions();
  private final ConcurrentLinkedQueue<ServedPartition> marked = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean scheduled = new AtomicBoolean();
  private final ArrayDeque<ServedPartition> pendingReads = new ArrayDeque<>();
  private final ArrayDeque<ServedPartition> pendingResponses = new ArrayDeque<>();
  private final ArrayDeque<ServedPartition> pendingOffsetUpdates = new ArrayDeque<>();
  private final ReplicaFetchResponse response = new ReplicaFetchResponse();

  private final short version;

  private int follower = UNKNOWN_NODE;
  private long nodeEpoch;
  private Errors sessionError = Errors.NONE;
  private int maxWaitMs;
  private int maxBytes;
  private int partitionMaxBytes;
  private boolean closed;

  /** The pending poll, or null. The following fields are its timers. */
  private @Nullable CompletableFuture<PrivateResponse> held;

  private ConnectionContext.@Nullable TimerTask waitTimer;
  private ConnectionContext.@Nullable TimerTask offsetUpdateTimer;

  /** Whether a poll is pending, in which case marking a partition wakes the session. */
  private volatile boolean polled;

  /**
   * Creates a session.
   *
   * @param connection the context of the first request, whose thread and timers remain usable after
   *     that request
   * @param version the version of the connection's first request, which all responses use
   */
  LeaderSession(ReplicaFetchServer exchange, ConnectionContext connection, short version) {
    this.version = version;
    this.exchange = exchange;
    this.connection = connection;
  }

  CompletionStage<PrivateResponse> onPoll(ByteBuffer body) throws MalformedFrameException {
    if (held != null) {
      throw new MalformedFrameException("a poll arrived while another one is pending");
    }
    ReplicaFetchRequestReader.read(body, true, this);
    if (sessionError != Errors.NONE) {
      return CompletableFuture.completedFuture(errorResponse(sessionError));
    }
    polled = true;
    checkMarked();
    if (!pendingResponses.isEmpty() || (maxWaitMs == 0 && pendingReads.isEmpty())) {
      return CompletableFuture.completedFuture(nextResponse());
    }
    CompletableFuture<PrivateResponse> waiting = new CompletableFuture<>();
    held = waiting;
    waitTimer = connection.schedule(maxWaitMs, this::completePoll);
    startReads();
    scheduleOffsetUpdate();
    return waiting;
  }

  private ReplicaFetchResponse errorResponse(Errors error) {
    sessionError = error;
    LOG.debug(
        "Rejected replica fetch from node {} (epoch {}) at {}: {}",
        follower,
        nodeEpoch,
        connection.clientAddress(),
        error);
    response.reject(error);
    return response;
  }

  void onUpdate(ByteBuffer body) throws MalformedFrameException {
    ReplicaFetchRequestReader.read(body, false, this);
    if (sessionError == Errors.NONE) {
      run();
    }
  }

  /** Called when topics were created, deleted or changed. May be called from any thread. */
  void topicsChanged(Set<Uuid> topics) {
    connection.execute(() -> {
      for (ServedPartition partition : partitions.all()) {
        if (topics.contains(partition.topicId)) {
          resolve(partition);
          mark(partition);
        }
      }
    });
  }

  /**
   * Rechecks the follower's node epoch after node registrations changed. May be called from any
   * thread.
   */
  void nodesChanged() {
    connection.execute(() -> {
      CompletableFuture<PrivateResponse> waiting = held;
      if (waiting == null || exchange.checkRegistration(follower, nodeEpoch) == Errors.NONE) {
        return;
      }
      endWait();
      waiting.complete(errorResponse(exchange.checkRegistration(follower, nodeEpoch)));
    });
  }

  /** Schedules a check of a partition before the next response. May be called from any thread. */
  void mark(ServedPartition partition) {
    if (partition.marked.compareAndSet(false, true)) {
      marked.add(partition);
      if (polled && scheduled.compareAndSet(false, true)) {
        connection.execute(this);
      }
    }
  }

  /** Checks the marked partitions, and completes the poll if there is something to send. */
  @Override
  public void run() {
    scheduled.set(false);
    if (closed) {
      return;
    }
    checkMarked();
    if (held != null) {
      if (!pendingResponses.isEmpty()) {
        completePoll();
      } else {
        startReads();
        scheduleOffsetUpdate();
      }
    }
  }

  /** Starts to read about as many bytes as fit into one response. */
  private void startReads() {
    long bytesLeft = maxBytes;
    while (bytesLeft > 0 && !pendingReads.isEmpty()) {
      ServedPartition partition = pendingReads.remove();
      if (partition.pending != Pending.RECORDS) {
        continue;
      }
      partition.pending = Pending.NOTHING;
      Replica replica = partition.replica;
      ReplicaView view = replica == null ? null : leaderView(partition, replica);
      if (replica == null
          || view == null
          || !partition.positioned
          || !partition.agrees
          || isPostponed(partition, replica)) {
        continue;
      }
      int bytes = (int) Math.min(partitionMaxBytes, bytesLeft);
      long offset = partition.logEndOffset;
      bytesLeft -= Math.min(bytes, view.log().availableBytes(offset, Long.MAX_VALUE));
      PartitionRead read =
          new PartitionRead(
              view,
              offset,
              bytes,
              connection.isDiskSlow(),
              exchange.failedSends(),
              new FailedSends.Key(follower, partition.topicId, partition.partition),
              partition);
      partition.read = read;
      DiskTasks.run(read);
    }
  }

  private void scheduleOffsetUpdate() {
    if (!pendingOffsetUpdates.isEmpty() && offsetUpdateTimer == null) {
      offsetUpdateTimer = connection.schedule(OFFSET_UPDATE_DELAY_MS, this::completePoll);
    }
  }

  private void completePoll() {
    CompletableFuture<PrivateResponse> waiting = held;
    if (waiting == null || closed) {
      return;
    }
    PrivateResponse next;
    try {
      next = nextResponse();
    } catch (RuntimeException failure) {
      // This closes the connection, and the follower starts a new session.
      waiting.completeExceptionally(failure);
      return;
    }
    waiting.complete(next);
  }

  /** Clears the pending poll and its timers. */
  private void endWait() {
    held = null;
    polled = false;
    if (waitTimer != null) {
      waitTimer.cancel();
      waitTimer = null;
    }
    if (offsetUpdateTimer != null) {
      offsetUpdateTimer.cancel();
      offsetUpdateTimer = null;
    }
  }

  private ReplicaFetchResponse nextResponse() {
    endWait();
    response.begin();
    for (int left = pendingResponses.size();
        left > 0 && response.recordsBytes() < maxBytes;
        left--) {
      ServedPartition partition = pendingResponses.remove();
      partition.pending = Pending.NOTHING;
      serve(partition);
    }
    for (int left = pendingOffsetUpdates.size(); left > 0; left--) {
      ServedPartition partition = pendingOffsetUpdates.remove();
      if (partition.pending == Pending.OFFSET_UPDATE) {
        partition.pending = Pending.NOTHING;
        serve(partition);
      }
    }
    return response;
  }

  private void checkMarked() {
    for (ServedPartition next = marked.poll(); next != null; next = marked.poll()) {
      next.marked.set(false);
      try {
        check(next);
      } catch (RuntimeException failure) {
        LOG.error("Failed to check partition {} for follower node {}", next, follower, failure);
      }
    }
  }

  /**
   * Reports the follower's position to the replica, and determines what to send to the follower.
   */
  private void check(ServedPartition partition) {
    Replica replica = partition.replica;
    ReplicaView view = replica == null ? null : leaderView(partition, replica);
    if (replica == null || view == null) {
      return;
    }
    if (!partition.agrees) {
      if (!partition.positioned) {
        return;
      }
      if (divergence(partition, view) != Divergence.None.NONE) {
        enqueue(partition, Pending.RESPONSE);
        return;
      }
      partition.agrees = true;
    }
    if (partition.unacknowledged) {
      partition.unacknowledged = false;
      acknowledge(partition, replica);
      view = replica.view();
    }
    if (!partition.positioned) {
      return;
    }
    LogView log = view.log();
    PartitionRead read = partition.read;
    if (read != null && !read.isDone()) {
      return; // The read marks the partition when it has finished.
    }
    boolean isBelowStart = partition.logEndOffset < log.logStartOffset();
    if (partition.logEndOffset < log.logEndOffset() || isBelowStart) {
      if (!isPostponed(partition, replica)) {
        enqueue(partition, read != null || isBelowStart ? Pending.RESPONSE : Pending.RECORDS);
      }
    } else if (view.highWatermark() != partition.sentHighWatermark
        || log.logStartOffset() != partition.sentLogStartOffset) {
      enqueue(partition, Pending.OFFSET_UPDATE);
    }
  }

  /**
   * Returns whether the replication throttle delays a partition. If so, a timer checks it again
   * later.
   */
  private boolean isPostponed(ServedPartition partition, Replica replica) {
    if (partition.postponed) {
      return true;
    }
    long delayMs =
        exchange.throttle().leadingDelayMs(replica, follower, exchange.clock().monotonicNanos());
    if (delayMs == 0) {
      return false;
    }
    partition.postponed = true;
    var _ =
        connection.schedule(
            delayMs,
            () -> {
              partition.postponed = false;
              mark(partition);
            });
    return true;
  }

  private void enqueue(ServedPartition partition, Pending owed) {
    if (owed.compareTo(partition.pending) > 0) {
      partition.pending = owed;
      switch (owed) {
        case RESPONSE -> pendingResponses.add(partition);
        case RECORDS -> pendingReads.add(partition);
        case OFFSET_UPDATE, NOTHING -> pendingOffsetUpdates.add(partition);
      }
    }
  }

  private void acknowledge(ServedPartition partition, Replica replica) {
    replica.onFollowerPosition(
        new FollowerPosition(
            follower,
            nodeEpoch,
            partition.leaderEpoch,
            partition.logStartOffset,
            partition.logEndOffset,
            partition.durableEndOffset,
            exchange.clock().monotonicNanos()));
  }

  /**
   * Returns the latest view if this node is the leader in the follower's leader epoch, or else
   * null. No error is sent in that case, because the node with the stale epoch will learn the new
   * one from its own metadata.
   */
  private static @Nullable ReplicaView leaderView(ServedPartition partition, Replica replica) {
    ReplicaView view = replica.view();
    return view.role() == ReplicaRole.LEADER && view.leaderEpoch() == partition.leaderEpoch
        ? view
        : null;
  }

  private static Divergence divergence(ServedPartition partition, ReplicaView view) {
    return Divergence.of(view.log(), partition.logEndOffset, partition.newestEpoch);
  }

  /** Adds a partition's pending data to the response. */
  private void serve(ServedPartition partition) {
    Replica replica = partition.replica;
    ReplicaView view = replica == null ? null : leaderView(partition, replica);
    if (replica == null || view == null || partition.removed || !partition.positioned) {
      return;
    }
    PartitionRead read = partition.read;
    if (read != null && !read.isDone()) {
      read = null;
    } else {
      partition.read = null;
    }
    Errors error = Errors.NONE;
    DivergingEpoch diverging = null;
    BaseRecords records = null;
    if (partition.logEndOffset < view.log().logStartOffset()) {
      error = Errors.OFFSET_OUT_OF_RANGE;
    } else if (!partition.agrees) {
      switch (divergence(partition, view)) {
        case Divergence.Diverging(DivergingEpoch epoch) -> diverging = epoch;
        case Divergence.BelowLogStart _ -> error = Errors.OFFSET_OUT_OF_RANGE;
        // The logs agree by now, so the partition is checked again.
        case Divergence.None _ -> {
          mark(partition);
          return;
        }
      }
    } else if (isPostponed(partition, replica)) {
      return;
    } else if (read != null) {
      if (read.offset != partition.logEndOffset || read.view.leaderEpoch() != view.leaderEpoch()) {
        // The follower has reported another position since the read began.
        mark(partition);
        return;
      }
      if (read.failure() != null) {
        LOG.error(
            "Failed to read {} at offset {} for node {}: {}",
            partition,
            read.offset,
            follower,
            String.valueOf(read.failure()));
        var _ = replica.repair(read.offset);
        error = Errors.KAFKA_STORAGE_ERROR;
      }
      records = read.records();
    } else if (partition.logEndOffset < view.log().logEndOffset()) {
      // It was queued for another reason, and its records have not been read yet.
      mark(partition);
    }
    if (records != null) {
      partition.sentFrom = partition.logEndOffset;
      exchange
          .throttle()
          .sent(replica, follower, records.sizeInBytes(), exchange.clock().monotonicNanos());
    }
    // The state must describe the log that the records were read from.
    CompactionState compaction = read == null ? view.log().compaction() : read.compaction();
    boolean reportsCompaction =
        version > ReplicaFetchFormat.OLDEST_VERSION
            && partition.logEndOffset < compaction.compactedOffset();
    response.add(
        partition.handle,
        partition.version,
        view.leaderEpoch(),
        view.highWatermark(),
        view.log().logStartOffset(),
        error,
        diverging,
        reportsCompaction ? compaction : null,
        records);
    if (error != Errors.NONE || diverging != null || records != null) {
      partition.positioned = false;
    } else {
      partition.sentOffsetUpdate = true;
    }
    partition.sentHighWatermark = view.highWatermark();
    partition.sentLogStartOffset = view.log().logStartOffset();
  }

  @Override
  public void hello(Uuid clusterId, int targetNodeId, int requesterNodeId)
      throws MalformedFrameException {
    if (follower != UNKNOWN_NODE) {
      throw new MalformedFrameException("duplicate hello");
    }
    if (requesterNodeId < 0) {
      throw new MalformedFrameException("invalid follower node ID " + requesterNodeId);
    }
    follower = requesterNodeId;
    sessionError = exchange.checkHello(clusterId, targetNodeId);
  }

  @Override
  public void nodeEpoch(long epoch) throws MalformedFrameException {
    if (follower == UNKNOWN_NODE) {
      throw new MalformedFrameException("the first request has no hello");
    }
    nodeEpoch = epoch;
    if (sessionError == Errors.NONE) {
      sessionError = exchange.checkRegistration(follower, epoch);
    }
  }

  @Override
  public void poll(int newMaxWaitMs, int newMaxBytes, int newPartitionMaxBytes) {
    maxWaitMs = Math.min(newMaxWaitMs, WAIT_MS_MAX);
    maxBytes = Math.clamp(newMaxBytes, 1, RESPONSE_BYTES_MAX);
    partitionMaxBytes = Math.max(1, newPartitionMaxBytes);
  }

  @Override
  public void removed(int handle) throws MalformedFrameException {
    partitions.remove(handle).end();
  }

  @Override
  public void added(int handle, Uuid topicId, int partition) throws MalformedFrameException {
    ServedPartition added = new ServedPartition(this, handle, topicId, partition);
    partitions.add(added);
    if (sessionError == Errors.NONE) {
      resolve(added);
    }
  }

  @Override
  public void position(
      int handle,
      byte version,
      int leaderEpoch,
      long logStartOffset,
      long logEndOffset,
      int newestEpoch,
      long durableEndOffset)
      throws MalformedFrameException {
    ServedPartition partition = partitions.get(handle);
    partition.updatePosition(
        version, leaderEpoch, logStartOffset, logEndOffset, newestEpoch, durableEndOffset);
    if (sessionError == Errors.NONE) {
      resolve(partition);
      mark(partition);
    }
  }

  @Override
  public void durable(int handle, long durableEndOffset) throws MalformedFrameException {
    ServedPartition partition = partitions.get(handle);
    if (durableEndOffset > partition.logEndOffset) {
      throw new MalformedFrameException(
          "the follower's durable offset %d for %s exceeds its log end offset %d"
              .formatted(durableEndOffset, partition, partition.logEndOffset));
    }
    partition.durableEndOffset = durableEndOffset;
    partition.unacknowledged = true;
    mark(partition);
  }

  /** Looks up the replica again, because it may have been created, deleted or recreated. */
  private void resolve(ServedPartition partition) {
    partition.follow(exchange.find(partition.topicId, partition.partition));
  }

  @Override
  public boolean isSharedByPartitions() {
    return true;
  }

  @Override
  public void connectionClosed() {
    closed = true;
    endWait();
    exchange.closed(this);
    partitions.all().forEach(ServedPartition::end);
    partitions.clear();
    marked.clear();
  }
}
