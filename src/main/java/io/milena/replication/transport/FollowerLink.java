package io.milena.replication.transport;

import io.milena.network.AsyncPeerConnection;
import io.milena.network.NetworkLoop;
import io.milena.network.handler.MalformedFrameException;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.peer.PeerConnection;
import io.milena.network.peer.ServedVersions;
import io.milena.network.transport.ReceivedBytes;
import io.milena.replication.DivergingEpoch;
import io.milena.replication.LeaderResponse;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.storage.segment.CompactionState;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches all partitions that this node follows from one leader node, over one connection with one
 * poll in flight and updates in between. It is confined to one network loop. That loop's thread
 * also runs the replicas' actors, so fetched records are appended on the thread that read them.
 * Partitions can be added, removed and marked from any thread.
 *
 * <p>The connection stays open while there are partitions. It holds the memory of the response
 * being read and of at most one earlier response that a slow replica still needs. While it does,
 * the records of further responses are copied, so that each slow replica holds only its own.
 */
final class FollowerLink implements ReconnectingConnection.Owner, Runnable {
  /** While replicas hold this many bytes of copied records, the link sends no poll. */
  private static final long COPIED_BYTES_MAX = Runtime.getRuntime().maxMemory() / 16;

  /**
   * The connection is closed if the leader sends nothing for this long beyond the maximum wait. It
   * exceeds the default session timeout, so that a pause that fences no node closes no link.
   */
  private static final long RESPONSE_GRACE_MS = 4_000;

  /**
   * The allowance in a response, beyond the requested bytes, for the entries and one oversized
   * batch.
   */
  private static final long RESPONSE_OVERHEAD_BYTES = 128L * 1024 * 1024;

  private static final Logger LOG = LoggerFactory.getLogger(FollowerLink.class);

  private final FollowerLinks links;
  private final int leaderId;
  private final NetworkLoop loop;
  private final Set<FollowedPartition> partitions = new HashSet<>();
  private final ConcurrentLinkedQueue<FollowedPartition> marked = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean scheduled = new AtomicBoolean();
  private final ReplicaFetchRequestWriter request = new ReplicaFetchRequestWriter();

  /** The partitions of the current connection, indexed by handle. */
  private final ArrayList<@Nullable FollowedPartition> byHandle = new ArrayList<>();

  private final BitSet freeHandles = new BitSet();

  /**
   * Handles that were released during a poll. They are not reused yet, because its response may
   * refer to them.
   */
  private final BitSet freedHandles = new BitSet();

  private final ReconnectingConnection reconnecting;

  /** The connection while it is open. */
  private @Nullable AsyncPeerConnection connection;

  /** The version that the current connection uses. */
  private short formatVersion = ReplicaFetchFormat.VERSION;

  /** Whether the leader has just rejected the newest version, as the previous release does. */
  private boolean fallsBack;

  private boolean helloSent;
  private boolean polling;
  private boolean closed;

  /** The parts of the last response, from when replicas receive them until {@link #settle}. */
  private final ArrayList<Delivery> deliveries = new ArrayList<>();

  /** The number of deliveries that have outlasted {@link #settle} and use a response's memory. */
  private int holders;

  private long copiedBytes;

  /**
   * A part of a response that has been passed to its replica.
   *
   * @param isHolder whether it uses the memory of the response
   * @param copiedBytes the size of its records if it has a copy of them, and else 0
   */
  private record Delivery(
      FollowedPartition partition,
      CompletableFuture<Void> done,
      boolean isHolder,
      int copiedBytes) {}

  FollowerLink(FollowerLinks links, int leaderId, NetworkLoop loop) {
    this.links = links;
    this.leaderId = leaderId;
    this.loop = loop;
    this.reconnecting =
        new ReconnectingConnection(
            leaderId,
            loop,
            links.clock(),
            () -> links.address(leaderId),
            (int)
                Math.min(Integer.MAX_VALUE, links.settings().maxBytes() + RESPONSE_OVERHEAD_BYTES),
            links.settings().maxWaitMs() + RESPONSE_GRACE_MS,
            this);
  }

  int leaderId() {
    return leaderId;
  }

  /** Starts fetching a partition. May be called from any thread. */
  void add(FollowedPartition partition) {
    loop.execute(() -> {
      if (!closed && !partition.removed) {
        partition.added = true;
        partitions.add(partition);
        mark(partition);
        reconnecting.open();
      }
    });
  }

  /** Stops fetching a partition. May be called from any thread. */
  void remove(FollowedPartition partition) {
    partition.removed = true;
    loop.execute(() -> {
      if (partitions.remove(partition)) {
        if (partitions.isEmpty()) {
          reconnecting.close("no partitions are fetched from it any more");
        } else {
          mark(partition);
        }
      }
    });
  }

  /**
   * Retries connecting immediately, because the leader's node has re-registered or moved. May be
   * called from any thread.
   */
  void nodeChanged() {
    loop.execute(reconnecting::retryNow);
  }

  /** Schedules a check of a partition whose view has changed. May be called from any thread. */
  void mark(FollowedPartition partition) {
    if (partition.marked.compareAndSet(false, true)) {
      marked.add(partition);
      if (scheduled.compareAndSet(false, true)) {
        loop.execute(this);
      }
    }
  }

  /** Closes the link permanently. May be called from any thread. */
  void close() {
    loop.execute(() -> {
      closed = true;
      partitions.clear();
      reconnecting.close("this node is shutting down");
    });
  }

  /** Sends any pending request. Runs on the loop's thread. */
  @Override
  public void run() {
    scheduled.set(false);
    sendRequest();
  }

  @Override
  public void connected(AsyncPeerConnection open) {
    connection = open;
    // Any later connection tries the newest version again: the leader may have been upgraded.
    formatVersion = fallsBack ? ReplicaFetchFormat.OLDEST_VERSION : ReplicaFetchFormat.VERSION;
    fallsBack = false;
    sendRequest();
  }

  @Override
  public void drained() {
    sendRequest();
  }

  @Override
  public void disconnected() {
    connection = null;
    helloSent = false;
    polling = false;
    // This includes removed partitions, because the next connection assigns handles afresh.
    for (FollowedPartition known : byHandle) {
      if (known != null) {
        known.forgetConnection();
      }
    }
    byHandle.clear();
    freeHandles.clear();
    freedHandles.clear();
    partitions.forEach(this::mark);
  }

  /** Sends a poll if none is in flight, or else an update if anything has changed. */
  private void sendRequest() {
    AsyncPeerConnection open = connection;
    if (open == null || open.hasUnsent() || !deliveries.isEmpty()) {
      return;
    }
    boolean poll = !polling && copiedBytes < COPIED_BYTES_MAX;
    if (!poll && marked.isEmpty()) {
      return;
    }
    long nodeEpoch = links.nodeEpoch();
    if (helloSent) {
      request.begin(nodeEpoch);
    } else {
      request.beginWithHello(links.clusterId(), leaderId, links.nodeId(), nodeEpoch);
    }
    ReplicaFetchSettings settings = links.settings();
    if (poll) {
      request.poll(settings.maxWaitMs(), settings.maxBytes(), settings.partitionMaxBytes());
    }
    for (FollowedPartition next = marked.poll(); next != null; next = marked.poll()) {
      next.marked.set(false);
      addChanges(next);
    }
    if (poll) {
      polling = true;
    } else if (request.entries() == 0) {
      return;
    }
    helloSent = true;
    open.send(
        poll ? PrivateApiKeys.REPLICA_FETCH : PrivateApiKeys.REPLICA_FETCH_UPDATE,
        formatVersion,
        request.body(),
        poll);
  }

  /** Adds the changes to a partition since its last report to the request. */
  private void addChanges(FollowedPartition partition) {
    ReplicaView view = partition.replica.view();
    if (partition.removed
        || view.role() != ReplicaRole.FOLLOWER
        || view.leaderId() != leaderId
        || !partition.added) {
      leave(partition);
      return;
    }
    if (partition.pendingResponses > 0 || partition.pausing) {
      return;
    }
    long delayMs =
        links.throttle().followingDelayMs(partition.replica, links.clock().monotonicNanos());
    if (delayMs > 0) {
      pause(partition, delayMs);
      return;
    }
    if (partition.handle == FollowedPartition.NO_HANDLE) {
      partition.handle = newHandle(partition);
      request.added(
          partition.handle, partition.replica.topicId(), partition.replica.partition().partition());
    }
    long end = view.log().logEndOffset();
    long durableEnd = Math.min(view.durableEndOffset(), end);
    int newestEpoch = view.log().latestLeaderEpoch();
    long start = view.log().logStartOffset();
    if (!partition.positionSent
        || partition.mustSendPosition
        || end != partition.sentLogEndOffset
        || newestEpoch != partition.sentNewestEpoch
        || start != partition.sentLogStartOffset
        || view.leaderEpoch() != partition.sentLeaderEpoch) {
      partition.positionSent = true;
      partition.mustSendPosition = false;
      partition.version++;
      partition.sentLeaderEpoch = view.leaderEpoch();
      partition.sentLogEndOffset = end;
      partition.sentNewestEpoch = newestEpoch;
      partition.sentLogStartOffset = start;
      partition.sentDurableEndOffset = durableEnd;
      request.position(
          partition.handle,
          partition.version,
          view.leaderEpoch(),
          start,
          end,
          newestEpoch,
          durableEnd);
    } else if (durableEnd != partition.sentDurableEndOffset) {
      partition.sentDurableEndOffset = durableEnd;
      request.durable(partition.handle, durableEnd);
    }
  }

  private void leave(FollowedPartition partition) {
    int handle = partition.handle;
    if (handle != FollowedPartition.NO_HANDLE) {
      request.removed(handle);
      byHandle.set(handle, null);
      (polling ? freedHandles : freeHandles).set(handle);
      partition.forgetConnection();
    }
  }

  private int newHandle(FollowedPartition partition) {
    int free = freeHandles.nextSetBit(0);
    if (free >= 0) {
      freeHandles.clear(free);
      byHandle.set(free, partition);
      return free;
    }
    byHandle.add(partition);
    return byHandle.size() - 1;
  }

  @Override
  public void onResponse(PeerConnection.Response response) {
    ByteBuffer body = response.body();
    if (response.isVersionRejected()) {
      fallsBack = formatVersion == ReplicaFetchFormat.VERSION;
      reconnecting.disconnect(ServedVersions.describe(body, "replication", formatVersion));
      return;
    }
    polling = false;
    // The replicas append after this step of the loop, and before this task.
    ReceivedBytes memory = response.memory().retain();
    loop.execute(() -> settle(memory));
    try {
      Errors error =
          ReplicaFetchResponseReader.read(
              body,
              (handle,
                  version,
                  epoch,
                  highWatermark,
                  logStart,
                  entryError,
                  diverging,
                  compaction,
                  records) ->
                  deliver(
                      handle,
                      version,
                      epoch,
                      highWatermark,
                      logStart,
                      entryError,
                      diverging,
                      compaction,
                      records));
      if (error != Errors.NONE) {
        reconnecting.disconnect("it rejected this node with " + error);
        return;
      }
    } catch (MalformedFrameException e) {
      reconnecting.disconnect("it sent a malformed response: " + e.getMessage());
      return;
    }
    freeHandles.or(freedHandles);
    freedHandles.clear();
    reconnecting.resetBackoff();
  }

  private void deliver(
      int handle,
      byte version,
      int leaderEpoch,
      long highWatermark,
      long logStartOffset,
      Errors error,
      @Nullable DivergingEpoch diverging,
      CompactionState compaction,
      ByteBuffer records) {
    FollowedPartition partition = handle < byHandle.size() ? byHandle.get(handle) : null;
    if (partition == null
        || partition.removed
        || partition.version != version
        || partition.sentLeaderEpoch != leaderEpoch) {
      return;
    }
    // Any of these consumes the position, and the leader then waits for the next one.
    partition.mustSendPosition |=
        records.hasRemaining() || diverging != null || error != Errors.NONE;
    partition.pendingResponses++;
    if (records.hasRemaining()) {
      links
          .throttle()
          .received(partition.replica, records.remaining(), links.clock().monotonicNanos());
    }
    boolean isCopied = holders > 0 && records.hasRemaining();
    ByteBuffer own =
        isCopied
            ? ByteBuffer.allocate(records.remaining()).put(records.duplicate()).flip()
            : records;
    int sizeBytes = records.remaining();
    CompletableFuture<Void> done =
        partition
            .replica
            .onLeaderResponse(
                new LeaderResponse(
                    leaderEpoch,
                    partition.sentLogEndOffset,
                    partition.sentNewestEpoch,
                    error,
                    highWatermark,
                    logStartOffset,
                    diverging,
                    compaction,
                    sizeBytes > 0 ? MemoryRecords.readableRecords(own) : MemoryRecords.EMPTY))
            .toCompletableFuture();
    deliveries.add(
        new Delivery(partition, done, !isCopied && sizeBytes > 0, isCopied ? sizeBytes : 0));
  }

  /** Reports the new positions of all replicas that have finished with one poll. */
  private void settle(ReceivedBytes memory) {
    for (Delivery delivery : deliveries) {
      if (delivery.done.isDone()) {
        onApplied(delivery.partition, failure(delivery.done));
      } else {
        await(delivery, memory);
      }
    }
    deliveries.clear();
    memory.release();
    sendRequest();
  }

  private void await(Delivery delivery, ReceivedBytes memory) {
    if (delivery.isHolder) {
      holders++;
      memory.retain();
    }
    copiedBytes += delivery.copiedBytes;
    delivery.done.whenComplete((_, _) -> {
      if (delivery.isHolder) {
        memory.release();
      }
      loop.execute(() -> {
        holders -= delivery.isHolder ? 1 : 0;
        copiedBytes -= delivery.copiedBytes;
        onApplied(delivery.partition, failure(delivery.done));
        sendRequest();
      });
    });
  }

  private static @Nullable Throwable failure(CompletableFuture<Void> done) {
    return done.state() == Future.State.FAILED ? done.exceptionNow() : null;
  }

  /** Called when the replica has applied a response or failed to. */
  private void onApplied(FollowedPartition partition, @Nullable Throwable failure) {
    partition.pendingResponses--;
    if (failure == null && partition.pendingResponses > 0) {
      // A later response may have brought records that the replica has not appended yet.
      return;
    }
    if (failure == null && (hasMoved(partition) || !partition.mustSendPosition)) {
      partition.failing = false;
      mark(partition);
      return;
    }
    if (failure != null && !partition.failing) {
      partition.failing = true;
      LOG.warn(
          "Failed to apply the fetch response for {} from leader node {} ({}); retrying every {}"
              + " ms",
          partition,
          leaderId,
          String.valueOf(failure.getMessage()),
          links.settings().backoffMs());
    }
    if (!partition.pausing) {
      pause(partition, links.settings().backoffMs());
    }
  }

  /** Suspends fetching a partition for a delay. */
  private void pause(FollowedPartition partition, long delayMs) {
    partition.pausing = true;
    var _ =
        loop.schedule(
            delayMs,
            () -> {
              partition.pausing = false;
              mark(partition);
            });
  }

  private static boolean hasMoved(FollowedPartition partition) {
    ReplicaView view = partition.replica.view();
    return view.log().logEndOffset() != partition.sentLogEndOffset
        || view.log().latestLeaderEpoch() != partition.sentNewestEpoch
        || view.leaderEpoch() != partition.sentLeaderEpoch
        || view.role() != ReplicaRole.FOLLOWER;
  }
}
