package io.milena.replication.session;

import io.milena.common.DiskTasks;
import io.milena.common.Durations;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.NodeImage;
import io.milena.replication.FollowerPosition;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaView;
import io.milena.replication.liveness.PeerLinks;
import io.milena.replication.stream.LeaderStream;
import io.milena.replication.stream.LeaderStream.Due;
import io.milena.replication.stream.LogEnd;
import io.milena.replication.stream.ReplicaFetchRequest;
import io.milena.replication.stream.ReplicaFetchResponse;
import io.milena.replication.stream.SendPacer;
import io.milena.storage.segment.CompactionState;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the streams of one connection from a follower's node. It is confined to the connection's
 * loop; other threads that publish views only mark the partition.
 *
 * <p>A response is built only when the previous one has been written, so a session's memory is
 * bounded by its partitions, its reads and one response. Partitions are served in the order in
 * which they became ready. Each has its own {@link PartitionRead}, and a response contains the
 * reads that have finished, so a read that blocks delays only its own partition.
 */
public final class LeaderSession {

  /** The connection from the follower's node. */
  public interface Connection extends SessionLoop {

    /** Sends a response. It is called once after each {@link LeaderSession#onWritable}. */
    void send(ReplicaFetchResponse response);

    /** Closes the connection for a reason that is logged. */
    void close(String reason);

    /** Runs a task that may block on a file. */
    void read(Runnable task);

    /** Returns whether a disk of this node is slow or has been slow recently. */
    boolean isDiskSlow();
  }

  /**
   * How long an offset that a client may be waiting for waits for records that it can accompany.
   */
  private static final long OFFSET_UPDATE_DELAY_MS = 5;

  /**
   * The same for a high watermark that the follower needs only if it becomes the leader. A response
   * without records and its acknowledgement cost the nodes about as much as one with a small batch.
   */
  private static final long IDLE_WATERMARK_DELAY_MS = 25;

  /** How long the reads for one response may take before those for the next one start. */
  private static final long READ_MS_MAX = 5;

  /** The upper bound for the requested response size. Only a single larger batch can exceed it. */
  private static final int RESPONSE_BYTES_MAX = 16 * 1024 * 1024;

  /** The most that the reads of a session may copy to the heap before their records are sent. */
  private static final long READING_BYTES_MAX = 32 * 1024 * 1024;

  /** By this time after a change of an ISR, the follower has normally reacted to it. */
  private static final long RECOUNT_DELAY_MS = 1_000;

  private static final int UNKNOWN_NODE = -1;

  private static final Logger LOG = LoggerFactory.getLogger(LeaderSession.class);

  /** The format level from which followers understand a batch that announces a gap. */
  private static final short GAPS_LEVEL = 11;

  private final LeaderSessions sessions;
  private final SessionContext node;
  private final Connection connection;
  private final SendPacer pacer = new SendPacer();
  private final ServedPartitions partitions = new ServedPartitions();
  private final MarkedPartitions<ServedPartition> marked;
  private final SequencedSet<ServedPartition> awaitingRead = new LinkedHashSet<>();
  private final SequencedSet<ServedPartition> awaitingSend = new LinkedHashSet<>();
  private final SequencedSet<ServedPartition> awaitingOffsets = new LinkedHashSet<>();

  /** The times at which a timer will call {@link #proceed}, earliest first. */
  private final ArrayDeque<Long> timers = new ArrayDeque<>();

  private int follower = UNKNOWN_NODE;
  private long nodeEpoch;
  private Errors sessionError = Errors.NONE;
  private ReplicaFetchRequest.Limits limits = new ReplicaFetchRequest.Limits(1, 1, 1);

  /** Not null while the follower is accepted. */
  private PeerLinks.@Nullable Connection progress;

  /** Whether the next request reports the positions again that an ISR change has invalidated. */
  private boolean isRecountDue;

  /** Whether a partition in {@link #awaitingOffsets} has a deletion, which a client may await. */
  private boolean hasNewStart;

  private long readingBytes;
  private boolean isWritable;
  private boolean isClosed;

  /** The time at which a response is sent even without records. */
  private long respondByNanos;

  LeaderSession(LeaderSessions sessions, Connection connection) {
    this.sessions = sessions;
    this.node = sessions.node;
    this.connection = connection;
    this.marked = new MarkedPartitions<>(connection, this::proceed);
  }

  /**
   * Applies a request. After the first one, the caller must call {@link #onWritable}.
   *
   * @throws InvalidRequestException if the request contradicts the earlier ones
   */
  public void onRequest(ReplicaFetchRequest request) {
    ReplicaFetchRequest.Hello hello = request.hello();
    if ((hello != null) != (follower == UNKNOWN_NODE)) {
      throw new InvalidRequestException("the first request, and no other, must have a hello");
    }
    if (hello != null) {
      follower = hello.followerId();
      sessionError = sessions.checkHello(hello);
      limits =
          new ReplicaFetchRequest.Limits(
              Math.min(hello.limits().maxWaitMs(), node.links().heartbeatMsMax()),
              Math.clamp(hello.limits().maxBytes(), 1, RESPONSE_BYTES_MAX),
              Math.max(1, hello.limits().partitionMaxBytes()));
    }
    nodeEpoch = request.nodeEpoch();
    checkRegistration();
    if (sessionError == Errors.NONE) {
      if (progress == null) {
        progress = node.links().openFromFollower(follower, this::onDead);
      } else {
        progress.onProgress();
      }
      node.traffic().of(follower).requests.increment();
      pacer.onAcknowledged(request.receivedResponses(), nowNanos());
      request.entries().forEach(this::apply);
      if (isRecountDue) {
        recount();
      }
    }
    proceed();
  }

  private void onDead() {
    connection.execute(() ->
        connection.close(
            "node %d has not acknowledged its replication heartbeats".formatted(follower)));
  }

  private void endProgress() {
    if (progress != null) {
      progress.close();
      progress = null;
    }
  }

  /** Called when the follower expects a response, and the previous one has been written. */
  public void onWritable() {
    isWritable = true;
    respondByNanos = nanosAfter(limits.maxWaitMs());
    proceed();
  }

  /** Ends the session after its connection has closed. */
  public void close() {
    isClosed = true;
    endProgress();
    sessions.closed(this);
    partitions.all().forEach(ServedPartition::end);
    partitions.clear();
  }

  /** Called from any thread when topics were created, deleted or changed. */
  void topicsChanged(Set<Uuid> topics) {
    connection.execute(() -> {
      for (ServedPartition partition : partitions.all()) {
        if (topics.contains(partition.topicId)) {
          resolve(partition);
          marked.add(partition);
        }
      }
    });
  }

  /** Called from any thread when node registrations have changed. */
  void nodesChanged() {
    connection.execute(() -> {
      if (follower != UNKNOWN_NODE) {
        checkRegistration();
        proceed();
      }
    });
  }

  /**
   * Called from any thread when replicas are outside the ISR of a changed set that this node leads.
   * Only a fetch readmits them, but the follower of an idle partition reports its position only
   * once, and may have done so before this node learned of the change.
   */
  void isrChanged(Set<Integer> outsiders) {
    connection.execute(() -> {
      if (outsiders.contains(follower)) {
        connection.schedule(RECOUNT_DELAY_MS, () -> isRecountDue = true);
      }
    });
  }

  private void recount() {
    isRecountDue = false;
    for (ServedPartition partition : partitions.all()) {
      if (partition.stream != null && !sessions.isInSync(follower, partition)) {
        partition.stream.recount();
        marked.add(partition);
      }
    }
  }

  private void checkRegistration() {
    if (sessionError == Errors.NONE) {
      sessionError = sessions.checkRegistration(follower, nodeEpoch);
    }
    if (sessionError != Errors.NONE) {
      endProgress();
    }
  }

  private void apply(ReplicaFetchRequest.Entry entry) {
    int handle = entry.handle();
    switch (entry) {
      case ReplicaFetchRequest.Add add -> partitions.add(new ServedPartition(marked, add));
      case ReplicaFetchRequest.Remove _ -> {
        partitions.remove(handle).end();
        return;
      }
      case ReplicaFetchRequest.Open open -> open(partitions.get(handle), open);
      case ReplicaFetchRequest.Acknowledge acknowledge ->
          partitions.get(handle).requireStream().onAcknowledge(acknowledge);
    }
    check(partitions.get(handle));
  }

  private void open(ServedPartition partition, ReplicaFetchRequest.Open open) {
    resolve(partition);
    if (partition.replica != null
        && partition.stream != null
        && partition.stream.hasSentRecordsAt(open.position())) {
      var _ = partition.replica.repair(open.position().end().offset());
    }
    partition.stream = new LeaderStream(open);
  }

  /** Looks up the replica again, because it may have been created, deleted or recreated. */
  private void resolve(ServedPartition partition) {
    partition.follow(sessions.find(partition.topicId, partition.partition));
  }

  /** Checks the marked partitions, and then responds, starts reads or sets a timer. */
  private void proceed() {
    if (isClosed) {
      return;
    }
    if (sessionError != Errors.NONE) {
      if (isWritable) {
        LOG.debug(
            "Rejected replica fetch from node {} (epoch {}): {}",
            follower,
            nodeEpoch,
            sessionError);
        isWritable = false;
        connection.send(ReplicaFetchResponse.rejection(sessionError));
      }
      return;
    }
    marked.drain(this::check);
    if (!isWritable || pacer.isBlocked()) {
      return;
    }
    if (!awaitingSend.isEmpty()) {
      respond();
    } else if (!awaitingRead.isEmpty() && pacer.delayMs(nowNanos()) > 0) {
      proceedAt(nanosAfter(pacer.delayMs(nowNanos())));
    } else if (startReads()) {
      proceedAt(nanosAfter(READ_MS_MAX));
    } else if (nowNanos() - respondByNanos >= 0) {
      respond();
    } else {
      if (!awaitingOffsets.isEmpty()) {
        respondByNanos += Math.min(0, nanosAfter(offsetsDelayMs()) - respondByNanos);
      }
      proceedAt(respondByNanos);
    }
  }

  /** Consumers are sent to a follower only if it has a rack (KIP-392). */
  private long offsetsDelayMs() {
    NodeImage registered = node.metadata().image().nodes().get(follower);
    return hasNewStart || registered == null || registered.rack().isPresent()
        ? OFFSET_UPDATE_DELAY_MS
        : IDLE_WATERMARK_DELAY_MS * node.clock().slowdown();
  }

  /** Sets a timer unless an earlier one exists. A busy session thus needs few of them. */
  private void proceedAt(long nanos) {
    if (timers.isEmpty() || nanos - timers.getFirst() < 0) {
      timers.addFirst(nanos);
      connection.schedule(
          Math.max(0, Math.ceilDiv(nanos - nowNanos(), 1_000_000)),
          () -> {
            timers.remove(nanos);
            proceed();
          });
    }
  }

  /** Reports the follower's position to the replica, and queues what the follower must be sent. */
  private void check(ServedPartition partition) {
    if (partition.read != null && partition.read.isDone()) {
      awaitingSend.add(partition);
    }
    Replica replica = partition.replica;
    LeaderStream stream = partition.stream;
    if (replica == null || stream == null) {
      return;
    }
    ReplicaFetchRequest.Position position = stream.takeAcknowledged(replica.view());
    if (position != null) {
      replica.onFollowerPosition(
          new FollowerPosition(
              follower,
              nodeEpoch,
              position.leaderEpoch(),
              position.checkedStartOffset(),
              position.justifiedStartOffset(),
              position.end().offset(),
              position.durableEndOffset(),
              nowNanos()));
    }
    if (partition.read != null) {
      return;
    }
    switch (stream.due(replica.view())) {
      case NOTHING -> {}
      case OFFSETS -> {
        awaitingOffsets.add(partition);
        hasNewStart |= stream.hasNewStart(replica.view());
      }
      case RECORDS -> awaitingRead.add(partition);
      case REJECTION -> awaitingSend.add(partition);
    }
  }

  /** Starts to read about as much as fits into one response. Returns whether any read started. */
  private boolean startReads() {
    long bytesLeft = limits.maxBytes();
    while (bytesLeft > 0 && readingBytes < READING_BYTES_MAX && !awaitingRead.isEmpty()) {
      ServedPartition partition = awaitingRead.removeFirst();
      Replica replica = partition.replica;
      LeaderStream stream = partition.stream;
      if (replica == null || stream == null) {
        continue;
      }
      ReplicaView view = replica.view();
      if (stream.due(view) == Due.RECORDS && !isPostponed(partition, replica)) {
        int bytes =
            (int) Math.min(limits.partitionMaxBytes(), Math.min(bytesLeft, stream.windowBytes()));
        bytesLeft -=
            Math.min(bytes, view.log().availableBytes(stream.nextOffset(), Long.MAX_VALUE));
        partition.read =
            new PartitionRead(
                view,
                stream.nextOffset(),
                bytes,
                connection.isDiskSlow(),
                !view.log().losses().isEmpty()
                    && ClusterFeatures.formats(node.metadata().image()) >= GAPS_LEVEL,
                sessions.failedSends,
                new FailedSends.Key(follower, partition.topicId, partition.partition),
                partition);
        readingBytes += partition.read.heapBytes;
        start(partition.read);
      }
    }
    return bytesLeft < limits.maxBytes();
  }

  /** Old records are often not in the page cache, and in-sync followers must not wait for them. */
  private void start(PartitionRead read) {
    if (read.isCatchingUp()) {
      DiskTasks.inBackground(() -> connection.read(read));
    } else {
      connection.read(read);
    }
  }

  /** Returns whether the replication throttle delays a partition, which a timer then marks. */
  private boolean isPostponed(ServedPartition partition, Replica replica) {
    if (!partition.isPaused()) {
      marked.pause(partition, node.throttle().leadingDelayMs(replica, follower, nowNanos()));
    }
    return partition.isPaused();
  }

  private void respond() {
    List<ReplicaFetchResponse.Entry> entries = new ArrayList<>();
    int bytes = 0;
    while (bytes < limits.maxBytes() && !awaitingSend.isEmpty()) {
      bytes += serve(awaitingSend.removeFirst(), entries);
    }
    while (!awaitingOffsets.isEmpty()) {
      ServedPartition partition = awaitingOffsets.removeFirst();
      if (partition.read == null) { // Otherwise the offsets accompany the records.
        serve(partition, entries);
      }
    }
    hasNewStart = false;
    pacer.onSent(bytes, nowNanos());
    PeerTraffic.Peer traffic = node.traffic().of(follower);
    traffic.sent.add(bytes);
    traffic.onRoundTrip(pacer.roundTripNanos());
    isWritable = false;
    connection.send(new ReplicaFetchResponse(Errors.NONE, pacer.roundTripNanos(), entries));
  }

  /** Adds what is ready for a partition to a response, and returns the size of its records. */
  private int serve(ServedPartition partition, List<ReplicaFetchResponse.Entry> entries) {
    PartitionRead read = partition.takeFinishedRead();
    readingBytes -= read == null ? 0 : read.heapBytes;
    Replica replica = partition.replica;
    LeaderStream stream = partition.stream;
    if (replica == null || stream == null) {
      return 0;
    }
    ReplicaView view = replica.view();
    Due due = stream.due(view);
    if (due != Due.RECORDS) {
      if (due != Due.NOTHING) {
        entries.add(stream.respond(view));
      }
      return 0;
    }
    // The follower may have opened another stream since the read began.
    if (read == null
        || read.offset != stream.nextOffset()
        || read.view.leaderEpoch() != view.leaderEpoch()
        || isPostponed(partition, replica)) {
      marked.add(partition);
      return 0;
    }
    switch (read.result()) {
      case PartitionRead.Batches(BaseRecords records, LogEnd end, CompactionState compaction) -> {
        entries.add(stream.respond(view, records, end, compaction));
        node.throttle().sent(replica, follower, records.sizeInBytes(), nowNanos());
        check(partition);
        return records.sizeInBytes();
      }
      case PartitionRead.Gap _ -> {
        entries.add(stream.respond(view));
        if (view.log().logEndOffset() != read.view.log().logEndOffset()) {
          marked.add(partition);
        }
      }
      case PartitionRead.Failed(Throwable cause) -> {
        LOG.error(
            "Failed to read {} at offset {} for node {}: {}",
            partition,
            read.offset,
            follower,
            cause.toString());
        var _ = replica.repair(read.offset);
        entries.add(stream.respondUnreadable(view));
      }
    }
    return 0;
  }

  private long nowNanos() {
    return node.clock().monotonicNanos();
  }

  private long nanosAfter(long delayMs) {
    return nowNanos() + Durations.toNanos(delayMs);
  }
}
