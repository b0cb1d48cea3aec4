package io.milena.broker.records;

import io.milena.broker.AuditLog;
import io.milena.broker.LeaderLookup;
import io.milena.broker.monitor.TopicTraffic;
import io.milena.broker.monitor.TopicTraffic.Measure;
import io.milena.common.files.OsError;
import io.milena.common.notation.Excerpts;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.storage.segment.CheckBudget;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.FileRegion;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.RegionReader;
import io.milena.storage.segment.RemoteReadException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.message.FetchResponseData.EpochEndOffset;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.LeaderIdAndEpoch;
import org.apache.kafka.common.message.FetchResponseData.NodeEndpoint;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.FetchResponse;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The second phase of a Fetch request, which reads the logs and builds the response. It runs once,
 * as a disk task, and is confined to that task.
 */
final class FetchRead implements Runnable {

  private static final Logger LOG = LoggerFactory.getLogger(FetchRead.class);

  private static final short FIRST_VERSION_WITH_STORAGE_ERROR = 6;
  private static final short FIRST_VERSION_WITH_NODE_ENDPOINTS = 16;

  /**
   * A session with more unknown or unauthorized partitions is closed. Every response repeats their
   * errors, so a small request would otherwise cost time for any number of them.
   */
  static final int UNREADABLE_PARTITIONS_MAX = 100;

  /** A file region needs two more writes to the socket, which cost more than copying this much. */
  private static final int COPIED_REGION_BYTES_MAX = 32 * 1024;

  /** The most that one response copies to the heap. */
  private static final int COPIED_BYTES_MAX = 128 * 1024;

  private final FetchOperation fetch;
  private int copiedBytes;

  FetchRead(FetchOperation fetch) {
    this.fetch = fetch;
  }

  @Override
  public void run() {
    try {
      fetch.result.complete(readAll());
    } catch (RuntimeException | Error failure) {
      fetch.result.completeExceptionally(failure);
    }
  }

  /** The session is not locked while the logs are read, because network threads also lock it. */
  private FetchResponseData readAll() {
    FetchSession session = fetch.session;
    Collection<FetchPartitionState> states =
        session == null ? fetch.partitions : session.watch.takePending();
    FetchResponseData response = new FetchResponseData();
    List<FetchPartitionState> withRecords = new ArrayList<>();
    List<FetchPartitionState> unserved = new ArrayList<>();
    Map<Object, FetchableTopicResponse> topics = null; // Most responses have one topic.
    FetchableTopicResponse topic = null;
    int remaining = fetch.maxBytes;
    int unreadable = 0;
    CheckBudget budget = new CheckBudget(fetch.lookup.clock().monotonicNanos());
    for (FetchPartitionState state : states) {
      PartitionData data = read(state, remaining, withRecords.isEmpty(), budget, response);
      int bytes = data.records().sizeInBytes();
      if (bytes > 0) {
        remaining = Math.max(0, remaining - bytes);
        withRecords.add(state);
      } else if (isUnreadable(data.errorCode())) {
        unreadable++;
      }
      boolean hasNews = recordChanges(state, data);
      if (session != null && bytes == 0 && (hasNews || state.hadRecords)) {
        unserved.add(state);
      }
      if (hasNews || !fetch.incremental) {
        // A full response has the order of its request, even if that repeats a topic.
        if (topic == null || (!fetch.incremental && !isOf(topic, state))) {
          topic = addTopic(response, state);
        } else if (!isOf(topic, state)) {
          if (topics == null) {
            topics = new HashMap<>();
            topics.put(nameOrId(topic.topic(), topic.topicId()), topic);
          }
          // In a session, the partitions of a topic do not stay adjacent.
          topic =
              topics.computeIfAbsent(
                  nameOrId(state.key.topic(), state.key.topicId()), _ -> addTopic(response, state));
        }
        topic.partitions().add(data);
      }
    }
    if (session != null && unreadable > UNREADABLE_PARTITIONS_MAX) {
      fetch.sessions.remove(session.id);
    } else if (session != null) {
      response.setSessionId(session.id);
      session.watch.requeue(unserved, withRecords);
    }
    return response;
  }

  private static boolean isUnreadable(short error) {
    return error != Errors.NONE.code()
        && (error == Errors.UNKNOWN_TOPIC_OR_PARTITION.code()
            || error == Errors.UNKNOWN_TOPIC_ID.code()
            || error == Errors.TOPIC_AUTHORIZATION_FAILED.code());
  }

  private static boolean isOf(FetchableTopicResponse topic, FetchPartitionState state) {
    return topic.topicId().equals(state.key.topicId()) && topic.topic().equals(state.key.topic());
  }

  private static Object nameOrId(String name, Uuid id) {
    return name.isEmpty() ? id : name;
  }

  private static FetchableTopicResponse addTopic(
      FetchResponseData response, FetchPartitionState state) {
    FetchableTopicResponse topic =
        new FetchableTopicResponse()
            .setTopic(state.key.topic())
            .setTopicId(state.key.topicId())
            .setPartitions(new ArrayList<>());
    response.responses().add(topic);
    return topic;
  }

  private void count(Replica replica, ReplicaView view, int bytes) {
    if (view.role() == ReplicaRole.LEADER) {
      replica.served().read(bytes);
    }
    if (fetch.context.isNode()) {
      return; // The node that serves the records over HTTP counts them for each of its readers.
    }
    fetch
        .lookup
        .traffic()
        .read(
            replica.partition().topic(),
            Objects.toString(fetch.context.header().clientId(), ""),
            fetch.context.principal().getName(),
            fetch.context.clientAddress().getAddress(),
            bytes);
  }

  private static boolean recordChanges(FetchPartitionState state, PartitionData data) {
    boolean failed = data.errorCode() != Errors.NONE.code();
    boolean news =
        failed
            || state.sentError
            || data.records().sizeInBytes() > 0
            || data.highWatermark() != state.sentHighWatermark
            || data.logStartOffset() != state.sentLogStartOffset
            || data.preferredReadReplica() >= 0
            || data.divergingEpoch().epoch() >= 0;
    state.sentError = failed;
    state.sentHighWatermark = data.highWatermark();
    state.sentLogStartOffset = data.logStartOffset();
    return news;
  }

  private PartitionData read(
      FetchPartitionState state,
      int remaining,
      boolean first,
      CheckBudget budget,
      FetchResponseData response) {
    PartitionData data =
        new PartitionData()
            .setPartitionIndex(state.key.partition())
            .setHighWatermark(-1)
            .setLastStableOffset(-1)
            .setLogStartOffset(-1)
            .setAbortedTransactions(null)
            .setRecords(MemoryRecords.EMPTY);
    Replica replica = fetch.watchReplica(state, fetch.sessionWatch());
    ReplicaView view = replica == null ? null : replica.clientView();
    Errors error = fetch.error(state, replica, view);
    if (error != Errors.NONE || replica == null || view == null) {
      data.setErrorCode(errorForVersion(error).code());
      hint(state, error, data, response);
      if (error == Errors.OFFSET_OUT_OF_RANGE && view != null) {
        data.setHighWatermark(reportedOffset(view, view.highWatermark()))
            .setLogStartOffset(view.log().logStartOffset());
        logMissedRecords(state, view.log().logStartOffset());
      }
      return data;
    }
    TopicTraffic.Counters counters =
        fetch.lookup.traffic().topics().of(replica.partition().topic());
    counters.add(Measure.FETCHES, 1);
    LogView log = view.log();
    state.hadRecords = state.fetchOffset < fetch.upperBound(view);
    data.setHighWatermark(reportedOffset(view, view.highWatermark()))
        .setLastStableOffset(reportedOffset(view, view.lastStableOffset()))
        .setLogStartOffset(log.logStartOffset());
    OptionalInt closer = fetch.preferredReadReplica(state, view);
    if (closer.isPresent()) {
      data.setPreferredReadReplica(closer.getAsInt());
      return data;
    }
    if (fetch.diverges(state, view)) {
      LogView.EpochEnd end = view.endOfEpoch(state.lastFetchedEpoch);
      data.setDivergingEpoch(
          new EpochEndOffset().setEpoch(end.leaderEpoch()).setEndOffset(end.endOffset()));
      return data;
    }
    int read = state.hadRecords ? replica.beginRead() : 0;
    try {
      FileRegion region =
          log.readVerified(
              state.fetchOffset,
              Math.min(remaining, state.maxBytes),
              fetch.upperBound(view),
              first,
              budget);
      data.setRecords(copyIfSmall(region));
      if (!region.isEmpty()) {
        count(replica, view, region.sizeInBytes());
      }
      if (fetch.isReadCommitted()) {
        data.setAbortedTransactions(
            aborted(log, region, state.fetchOffset, fetch.upperBound(view)));
      }
    } catch (RemoteReadException remote) {
      // The download continues, or is retried, and tiered storage reports its failures.
      data.setRecords(MemoryRecords.EMPTY);
      if (!remote.isPending()) {
        counters.add(Measure.FAILED_FETCHES, 1);
        data.setErrorCode(errorForVersion(Errors.KAFKA_STORAGE_ERROR).code());
      }
    } catch (IOException | RuntimeException failure) {
      // Fail only this partition. Clients retry constantly, and the repair logs known corruption.
      boolean isCorrupt = failure instanceof CorruptSegmentException;
      boolean isDamage = isCorrupt || OsError.EIO.hasCaused(failure);
      if (!isDamage || !replica.hasUnrepairedCorruption()) {
        LOG.error(
            "Failed to read {}-{} at offset {}: {}",
            state.topic,
            state.key.partition(),
            state.fetchOffset,
            failure.toString());
      }
      counters.add(Measure.FAILED_FETCHES, 1);

      boolean isElsewhere =
          isDamage
              && (replica.onCorruptRead(state.fetchOffset) || view.role() == ReplicaRole.FOLLOWER);
      // CORRUPT_MESSAGE reaches the consumer's application, so return it only if no other replica
      // can serve the records. An I/O error may pass, so the consumer keeps trying.
      Errors reportedError =
          isCorrupt && !isElsewhere
              ? Errors.CORRUPT_MESSAGE
              : errorForVersion(Errors.KAFKA_STORAGE_ERROR);
      data.setErrorCode(reportedError.code()).setRecords(MemoryRecords.EMPTY);
    } finally {
      replica.endRead(read);
    }
    return data;
  }

  private BaseRecords copyIfSmall(FileRegion region) throws IOException {
    int bytes = region.sizeInBytes();
    if (bytes == 0) {
      return MemoryRecords.EMPTY;
    }
    if (bytes > COPIED_REGION_BYTES_MAX || copiedBytes + bytes > COPIED_BYTES_MAX) {
      return region;
    }
    copiedBytes += bytes;
    return RegionReader.read(region);
  }

  /**
   * Maps KAFKA_STORAGE_ERROR, which old clients treat as fatal, to an error that makes them refresh
   * their metadata.
   */
  private Errors errorForVersion(Errors error) {
    return error == Errors.KAFKA_STORAGE_ERROR
            && fetch.context.apiVersion() < FIRST_VERSION_WITH_STORAGE_ERROR
        ? Errors.NOT_LEADER_OR_FOLLOWER
        : error;
  }

  private static List<AbortedTransaction> aborted(
      LogView log, FileRegion region, long fetchOffset, long upperBound) throws IOException {
    List<AbortedTransaction> transactions = new ArrayList<>();
    if (!region.isEmpty()) {
      for (LogView.AbortedTransaction transaction :
          log.abortedTransactions(fetchOffset, Math.min(upperBound, log.offsetBoundOf(region)))) {
        transactions.add(
            new AbortedTransaction()
                .setProducerId(transaction.producerId())
                .setFirstOffset(transaction.firstOffset()));
      }
    }
    return transactions;
  }

  /** A running consumer resets its position at once, so its group's metrics may not show a loss. */
  private void logMissedRecords(FetchPartitionState state, long logStartOffset) {
    if (state.fetchOffset >= 0 && state.fetchOffset < logStartOffset) {
      AuditLog.routine(
          fetch.context,
          "fetches of " + fetch.context.tenant(),
          "missed the deleted offsets %d to %d of %s-%d with client ID %s"
              .formatted(
                  state.fetchOffset,
                  logStartOffset - 1,
                  state.topic,
                  state.key.partition(),
                  Excerpts.quote(fetch.context.clientId())));
    }
  }

  /**
   * Returns the high watermark or last stable offset to report to a consumer. A new leader's value
   * can be lower than its predecessor's (KIP-207). In that case it is reported as unknown, so that
   * consumers never see the high watermark decrease.
   */
  private static long reportedOffset(ReplicaView view, long offset) {
    boolean current =
        view.highWatermark() == view.log().logEndOffset() || view.isHighWatermarkCurrent();
    return current ? offset : FetchResponse.INVALID_HIGH_WATERMARK;
  }

  private void hint(
      FetchPartitionState state, Errors error, PartitionData data, FetchResponseData response) {
    if (fetch.context.apiVersion() < FIRST_VERSION_WITH_NODE_ENDPOINTS
        || state.topic == null
        || (error != Errors.NOT_LEADER_OR_FOLLOWER && error != Errors.FENCED_LEADER_EPOCH)) {
      return;
    }
    ReplicaSetImage set = fetch.lookup.leadership(state.topic, state.key.partition());
    if (set == null) {
      return;
    }
    data.setCurrentLeader(
        new LeaderIdAndEpoch().setLeaderId(set.leader()).setLeaderEpoch(set.leaderEpoch()));
    LeaderLookup.Address address = fetch.lookup.address(set.leader(), fetch.context.listenerName());
    if (address != null && response.nodeEndpoints().find(set.leader()) == null) {
      response
          .nodeEndpoints()
          .add(
              new NodeEndpoint()
                  .setNodeId(set.leader())
                  .setHost(address.host())
                  .setPort(address.port())
                  .setRack(address.rack()));
    }
  }
}
