package io.milena.broker.records;

import io.milena.broker.LeaderLookup;
import io.milena.broker.monitor.TopicTraffic;
import io.milena.broker.monitor.TopicTraffic.Measure;
import io.milena.broker.transaction.api.TransactionGate;
import io.milena.common.budget.NodeMemory;
import io.milena.common.protocol.KeyedLists;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.RequestContext;
import io.milena.replication.Replica;
import io.milena.security.Authorizer;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.batch.Prevalidation;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.BatchIndexAndErrorMessage;
import org.apache.kafka.common.message.ProduceResponseData.LeaderIdAndEpoch;
import org.apache.kafka.common.message.ProduceResponseData.NodeEndpoint;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles Produce. It validates each partition's batch, passes it unchanged to the leader replica,
 * and responds when every partition has a result. From version 10, a client that contacted the
 * wrong node receives the current leader (KIP-951).
 */
public final class ProduceHandler implements ApiHandler {

  private static final Logger LOG = LoggerFactory.getLogger(ProduceHandler.class);
  private static final short FIRST_VERSION_WITH_TOPIC_IDS = 13;
  private static final short FIRST_VERSION_WITH_LEADER_HINTS = 10;
  private static final short FIRST_VERSION_WITH_ZSTD = 7;
  private static final int UNKNOWN_OFFSET = -1;

  /** The ID of the zstd codec in a batch's attributes. */
  private static final int ZSTD = 4;

  private static final short FIRST_VERSION_THAT_ADDS_PARTITIONS = 12;
  private static final short FIRST_VERSION_WITH_ABORTABLE = 11;

  /**
   * The batches of one request that are validated on its event loop, which no other thread can take
   * over meanwhile. The replicas validate the rest. This is the default {@code max.request.size}.
   */
  private static final int PREVALIDATED_BYTES_MAX = 1 << 20;

  private final LeaderLookup lookup;
  private final TransactionGate gate;
  private final @Nullable BatchInspector inspector;
  private final ProducerBudgets producerBudgets;
  private final PendingVerificationQueues<Append> verificationQueues =
      new PendingVerificationQueues<>(Comparator.comparingInt(Append::baseSequence));

  /**
   * Creates the handler.
   *
   * @param gate verifies a transaction before its first write to a partition
   * @param inspector validates batches before they are appended, or null if there is no validation
   */
  public ProduceHandler(
      LeaderLookup lookup,
      TransactionGate gate,
      @Nullable BatchInspector inspector,
      NodeMemory memory) {
    this.producerBudgets = new ProducerBudgets(memory);
    this.lookup = lookup;
    this.gate = gate;
    this.inspector = inspector;
  }

  @Override
  public ApiKeys api() {
    return ApiKeys.PRODUCE;
  }

  @Override
  public short minVersion() {
    return 3;
  }

  @Override
  public short maxVersion() {
    return 13;
  }

  @Override
  public CompletionStage<? extends ApiMessage> handle(RequestContext context, ApiMessage message) {
    ProduceRequestData request = (ProduceRequestData) message;
    Errors denial =
        !Authorizer.NONE.equals(context.authorizer()) && isTransactional(request)
            ? context.check(
                AclOperation.WRITE,
                ResourceType.TRANSACTIONAL_ID,
                Objects.toString(request.transactionalId(), ""))
            : Errors.NONE;
    PendingResponse result = new PendingResponse(context, request.acks());
    boolean acksValid = request.acks() >= -1 && request.acks() <= 1;
    for (TopicProduceData topic : request.topicData()) {
      String name = topicName(context.apiVersion(), topic);
      Errors error = denial;
      if (error == Errors.NONE) {
        error =
            name == null
                ? Errors.UNKNOWN_TOPIC_ID
                : context.check(AclOperation.WRITE, ResourceType.TOPIC, name);
      }
      TopicProduceResponse topicResponse = result.addTopic(topic, name);
      for (PartitionProduceData partition : topic.partitionData()) {
        PartitionProduceResponse response =
            new PartitionProduceResponse()
                .setIndex(partition.index())
                .setBaseOffset(UNKNOWN_OFFSET)
                .setLogAppendTimeMs(-1)
                .setLogStartOffset(UNKNOWN_OFFSET);
        topicResponse.partitionResponses().add(response);
        if (!acksValid) {
          response
              .setErrorCode(Errors.INVALID_REQUIRED_ACKS.code())
              .setErrorMessage("Invalid acks value " + request.acks() + ": it must be -1, 0 or 1");
        } else if (name == null || error != Errors.NONE) {
          response.setErrorCode(error.code());
          if (name != null && lookup.find(name, partition.index()) != null) {
            countRejection(context, name, error);
          }
        } else {
          append(context, request, name, partition, response, result);
        }
      }
    }
    return result.whenDecided();
  }

  private @Nullable String topicName(short version, TopicProduceData topic) {
    if (version < FIRST_VERSION_WITH_TOPIC_IDS) {
      return topic.name();
    }
    TopicImage image = lookup.topic(topic.topicId());
    return image == null ? null : image.name();
  }

  private void append(
      RequestContext context,
      ProduceRequestData request,
      String topic,
      PartitionProduceData partition,
      PartitionProduceResponse response,
      PendingResponse result) {
    if (isInternal(topic) && !context.clientId().equals("__admin_client")) {
      response
          .setErrorCode(Errors.INVALID_TOPIC_EXCEPTION.code())
          .setErrorMessage("Cannot produce to internal topic " + topic);
      return;
    }
    if (!(partition.records() instanceof MemoryRecords records)) {
      response
          .setErrorCode(Errors.INVALID_RECORD.code())
          .setErrorMessage("No record batch for partition " + topic + "-" + partition.index());
      return;
    }
    if (context.apiVersion() < FIRST_VERSION_WITH_ZSTD
        && (attributes(records) & BatchLayout.COMPRESSION_MASK) == ZSTD) {
      response
          .setErrorCode(Errors.UNSUPPORTED_COMPRESSION_TYPE.code())
          .setErrorMessage(
              "zstd compression requires Produce version "
                  + FIRST_VERSION_WITH_ZSTD
                  + " or later: upgrade the client");
      return;
    }
    Replica replica = lookup.find(topic, partition.index());
    if (replica == null) {
      fillError(
          context,
          topic,
          response,
          lookup.check(topic, partition.index(), null, null, -1),
          null,
          result);
      return;
    }
    if (replica.isStuck() || lookup.mayHaveBeenReplaced(topic, partition.index())) {
      fillError(context, topic, response, Errors.NOT_LEADER_OR_FOLLOWER, null, result);
      return;
    }
    replica.served().appended(records.sizeInBytes());
    Append append = new Append(context, request, topic, replica, records, response, result);
    if (result.mayPrevalidate(records.sizeInBytes())) {
      append.prevalidation = replica.prevalidate(records);
    }
    result.onPartitionStarted();
    if (inspector != null && inspector.wants(replica.partition())) {
      inspector.inspect(replica.partition(), records, append::onInspected);
    } else {
      append.onInspected(null);
    }
  }

  /**
   * The pending append of one partition's batches. Its methods are in the order of its steps:
   *
   * <pre>
   * onInspected ─▶ submit ─▶ onWritten ─▶ onOutcome ─▶ complete
   *                  ▲                        │ the first batch of a transaction
   *                  └── verifyTransaction ◀──┘
   * </pre>
   *
   * While a transaction is being verified, the later batches of its producer wait in a queue.
   */
  private final class Append implements AppendListener, AppendOrigin.ProducerMemory {
    private final RequestContext context;
    private final ProduceRequestData request;
    private final String topic;
    private final Replica replica;
    private final MemoryRecords records;
    private final PartitionProduceResponse response;
    private final PendingResponse pendingResponse;
    private @Nullable Prevalidation prevalidation;
    private boolean isWritten;
    private AppendOutcome.@Nullable Rejected rejection;

    /** The key of the verification queue that holds this append, or null if it is not queued. */
    private PendingVerificationQueues.@Nullable Key queueKey;

    Append(
        RequestContext context,
        ProduceRequestData request,
        String topic,
        Replica replica,
        MemoryRecords records,
        PartitionProduceResponse response,
        PendingResponse pendingResponse) {
      this.context = context;
      this.request = request;
      this.topic = topic;
      this.replica = replica;
      this.records = records;
      this.response = response;
      this.pendingResponse = pendingResponse;
    }

    /**
     * Continues after the {@link BatchInspector}. A rejected batch is still passed to the log,
     * which holds its producer's state.
     */
    void onInspected(AppendOutcome.@Nullable Rejected reason) {
      rejection = reason;
      if (verificationQueues.isEmpty() || !tryEnqueue()) {
        submit(AppendOrigin.CLIENT);
      }
    }

    private void submit(AppendOrigin origin) {
      AppendListener listener = this;
      replica
          .append(
              records,
              -1,
              (rejection == null ? origin : origin.withRejection(rejection))
                  .withMemory(this)
                  .withPrevalidation(prevalidation),
              request.acks(),
              request.timeoutMs(),
              listener)
          .whenComplete(listener);
    }

    @Override
    public boolean tryAdd(int bytes, int producers) {
      return producerBudgets.tryAdd(context.tenant(), replica.partition(), bytes, producers);
    }

    @Override
    public void onWritten() {
      isWritten = true;
      leaveQueue();
      pendingResponse.onPartitionReleased();
    }

    @Override
    public void onOutcome(AppendOutcome outcome) {
      if (outcome instanceof AppendOutcome.Unverified(long verification)) {
        verifyTransaction(verification);
      } else {
        complete(outcome);
      }
    }

    @Override
    public void onFailure(Throwable failure) {
      releaseIfUnwritten();
      response.setErrorCode(Errors.forException(failure).code());
      pendingResponse.onPartitionCompleted();
    }

    /**
     * Verifies with the coordinator that the producer's transaction may begin in this partition,
     * and then submits the batches again.
     */
    private void verifyTransaction(long verification) {
      String transactionalId = request.transactionalId();
      if (transactionalId == null) {
        complete(toClient(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, context.apiVersion()));
        return;
      }
      PendingVerificationQueues.Key key = newQueueKey();
      queueKey = key;
      if (!verificationQueues.isFirst(key, this)) {
        return; // Its predecessor submits it again.
      }
      boolean adds = context.apiVersion() >= FIRST_VERSION_THAT_ADDS_PARTITIONS;
      var producer =
          new TransactionGate.Producer(transactionalId, key.producerId(), producerEpoch(), adds);
      gate.verify(producer, replica.partition())
          .thenAccept(error -> {
            if (error == Errors.NONE) {
              submit(AppendOrigin.verified(verification, adds));
            } else {
              onVerificationFailed(key, error);
            }
          });
    }

    /**
     * Rejects the batches. If the coordinator is unavailable or busy, the queued batches of the
     * same epoch are rejected too. Each would otherwise wait as long again, while retries keep
     * arriving.
     */
    private void onVerificationFailed(PendingVerificationQueues.Key key, Errors error) {
      if (error.exception() instanceof RetriableException) {
        short epoch = producerEpoch();
        for (Append queued :
            verificationQueues.removeWaiting(key, it -> it.producerEpoch() == epoch)) {
          queued.queueKey = null;
          queued.complete(toClient(error, queued.context.apiVersion()));
        }
      }
      complete(toClient(error, context.apiVersion()));
    }

    private void complete(AppendOutcome outcome) {
      releaseIfUnwritten();
      try {
        fill(context, topic, replica, response, outcome, pendingResponse);
        count(outcome);
      } catch (RuntimeException broken) {
        LOG.error(
            "Failed to build the Produce response for {}-{}", topic, response.index(), broken);
        response.setErrorCode(Errors.UNKNOWN_SERVER_ERROR.code());
      } finally {
        pendingResponse.onPartitionCompleted();
      }
    }

    private void releaseIfUnwritten() {
      leaveQueue();
      if (!isWritten) {
        pendingResponse.onPartitionReleased();
      }
    }

    /**
     * Queues this append if earlier batches of its producer await verification, and returns whether
     * it was queued.
     */
    private boolean tryEnqueue() {
      if (request.transactionalId() == null || records.sizeInBytes() < BatchLayout.HEADER_BYTES) {
        return false;
      }
      PendingVerificationQueues.Key behind = newQueueKey();
      queueKey = behind;
      if (verificationQueues.tryEnqueue(behind, this)) {
        return true;
      }
      queueKey = null;
      return false;
    }

    /** Leaves the verification queue and submits the next queued append. */
    private void leaveQueue() {
      PendingVerificationQueues.Key left = queueKey;
      if (left != null) {
        queueKey = null;
        Append next = verificationQueues.next(left);
        if (next != null) {
          next.submit(AppendOrigin.CLIENT);
        }
      }
    }

    private PendingVerificationQueues.Key newQueueKey() {
      ByteBuffer batch = records.buffer();
      return new PendingVerificationQueues.Key(
          replica.partition(), BatchLayout.producerId(batch, batch.position()));
    }

    private short producerEpoch() {
      ByteBuffer batch = records.buffer();
      return BatchLayout.producerEpoch(batch, batch.position());
    }

    private int baseSequence() {
      ByteBuffer batch = records.buffer();
      return BatchLayout.baseSequence(batch, batch.position());
    }

    /** As in Kafka, neither a leader change nor an oversized batch counts as a failure. */
    private void count(AppendOutcome outcome) {
      TopicTraffic.Counters counters = lookup.traffic().topics().of(topic);
      counters.add(Measure.PRODUCES, 1);
      if (outcome instanceof AppendOutcome.Appended(long first, long last, long _)) {
        lookup
            .traffic()
            .written(
                topic,
                Objects.toString(context.header().clientId(), ""),
                context.principal().getName(),
                context.clientAddress().getAddress(),
                last - first + 1,
                records.sizeInBytes());
      } else if (outcome instanceof AppendOutcome.Rejected rejected) {
        switch (rejected.error()) {
          case NOT_LEADER_OR_FOLLOWER, FENCED_LEADER_EPOCH -> {}
          case MESSAGE_TOO_LARGE, RECORD_LIST_TOO_LARGE ->
              counters.add(Measure.BYTES_REJECTED, records.sizeInBytes());
          default -> counters.add(Measure.FAILED_PRODUCES, 1);
        }
        countRejection(context, topic, rejected.error());
      }
    }
  }

  private void countRejection(RequestContext context, String topic, Errors error) {
    if (!(error.exception() instanceof RetriableException)) {
      lookup
          .traffic()
          .rejected(
              topic,
              Objects.toString(context.header().clientId(), ""),
              context.principal().getName(),
              context.clientAddress().getAddress(),
              error);
    }
  }

  private static AppendOutcome toClient(Errors error, short version) {
    return switch (error) {
      case PRODUCER_FENCED ->
          new AppendOutcome.Rejected(Errors.INVALID_PRODUCER_EPOCH, error.message());
      case NETWORK_EXCEPTION,
          NOT_COORDINATOR,
          COORDINATOR_NOT_AVAILABLE,
          COORDINATOR_LOAD_IN_PROGRESS ->
          retriableRejection(error);
      case CONCURRENT_TRANSACTIONS ->
          version < FIRST_VERSION_THAT_ADDS_PARTITIONS
              ? retriableRejection(error)
              : new AppendOutcome.Rejected(error, error.message());
      case TRANSACTION_ABORTABLE, INVALID_TXN_STATE ->
          new AppendOutcome.Rejected(
              version < FIRST_VERSION_WITH_ABORTABLE ? Errors.INVALID_TXN_STATE : error,
              "The partition is not part of the producer's transaction");
      default -> new AppendOutcome.Rejected(error, error.message());
    };
  }

  /**
   * Returns NOT_ENOUGH_REPLICAS, which makes every client retry the batch without looking for
   * another leader.
   */
  private static AppendOutcome retriableRejection(Errors error) {
    return new AppendOutcome.Rejected(
        Errors.NOT_ENOUGH_REPLICAS,
        "Unable to verify with the transaction coordinator that the partition is part of the"
            + " producer's transaction: "
            + error);
  }

  private static boolean isTransactional(ProduceRequestData request) {
    for (TopicProduceData topic : request.topicData()) {
      for (PartitionProduceData partition : topic.partitionData()) {
        if (partition.records() instanceof MemoryRecords records
            && (attributes(records) & BatchLayout.TRANSACTIONAL_FLAG) != 0) {
          return true;
        }
      }
    }
    return false;
  }

  /**
   * Returns the attributes of the only permitted batch, or 0 if the header is incomplete, in which
   * case the log rejects it.
   */
  private static int attributes(MemoryRecords records) {
    ByteBuffer bytes = records.buffer();
    return bytes.remaining() < BatchLayout.HEADER_BYTES
        ? 0
        : BatchLayout.attributes(bytes, bytes.position());
  }

  private void fill(
      RequestContext context,
      String topic,
      Replica replica,
      PartitionProduceResponse response,
      AppendOutcome outcome,
      PendingResponse result) {
    switch (outcome) {
      case AppendOutcome.Appended(long baseOffset, long _, long logAppendTimeMs) ->
          response
              .setBaseOffset(baseOffset)
              .setLogAppendTimeMs(logAppendTimeMs)
              .setLogStartOffset(replica.clientView().log().logStartOffset());
      case AppendOutcome.Duplicate(long baseOffset, long _, long logAppendTimeMs) ->
          response
              .setBaseOffset(baseOffset)
              .setLogAppendTimeMs(logAppendTimeMs)
              .setLogStartOffset(replica.clientView().log().logStartOffset());
      case AppendOutcome.Unverified _ ->
          throw new IllegalStateException("An unverified append is not a final outcome");
      case AppendOutcome.Rejected rejected -> {
        fillError(context, topic, response, rejected.error(), rejected.message(), result);
        if (!rejected.records().isEmpty()) {
          List<BatchIndexAndErrorMessage> faults = new ArrayList<>(rejected.records().size());
          for (AppendOutcome.RecordFault fault : rejected.records()) {
            faults.add(
                new BatchIndexAndErrorMessage()
                    .setBatchIndex(fault.batchIndex())
                    .setBatchIndexErrorMessage(fault.message()));
          }
          response.setRecordErrors(faults);
        }
      }
    }
  }

  private void fillError(
      RequestContext context,
      String topic,
      PartitionProduceResponse response,
      Errors error,
      @Nullable String errorMessage,
      PendingResponse result) {
    response.setErrorCode(error.code()).setErrorMessage(errorMessage);
    if (error == Errors.NOT_LEADER_OR_FOLLOWER
        && lookup.mayHaveBeenReplaced(topic, response.index())) {
      // After an error response, the client would refresh its metadata from this node, which is
      // stale.
      context.closeConnection(
          "this node is isolated from the cluster, and another node may be the leader of "
              + topic
              + "-"
              + response.index());
      return;
    }
    if (context.apiVersion() >= FIRST_VERSION_WITH_LEADER_HINTS
        && (error == Errors.NOT_LEADER_OR_FOLLOWER || error == Errors.FENCED_LEADER_EPOCH)) {
      ReplicaSetImage set = lookup.leadership(topic, response.index());
      if (set != null) {
        response.setCurrentLeader(
            new LeaderIdAndEpoch().setLeaderId(set.leader()).setLeaderEpoch(set.leaderEpoch()));
        result.hint(set.leader());
      }
    }
  }

  private boolean isInternal(String topic) {
    if (!topic.startsWith("__")) {
      return false;
    }
    TopicImage image = lookup.image().topic(topic);
    return image != null && image.internal();
  }

  /** Collects the per-partition results. The last result completes the response. */
  private final class PendingResponse {
    private final RequestContext context;
    private final short acks;
    private final ProduceResponseData response = new ProduceResponseData();
    private final CompletableFuture<@Nullable ProduceResponseData> decided =
        new CompletableFuture<>();
    private final AtomicInteger pending = new AtomicInteger(1);

    /**
     * The number of partitions that still need the request's bytes, plus one while more may be
     * added.
     */
    private final AtomicInteger unwritten = new AtomicInteger(1);

    /** The topics of the response by name, or null while the request has named only one. */
    private @Nullable Map<String, TopicProduceResponse> topics;

    private int prevalidatedBytes;

    PendingResponse(RequestContext context, short acks) {
      this.context = context;
      this.acks = acks;
    }

    /** Counts a batch against {@link #PREVALIDATED_BYTES_MAX}, and returns whether it fits. */
    boolean mayPrevalidate(int sizeBytes) {
      boolean fits = sizeBytes <= PREVALIDATED_BYTES_MAX - prevalidatedBytes;
      prevalidatedBytes += fits ? sizeBytes : 0;
      return fits;
    }

    /**
     * Adds a topic to the response. The name is set for log messages even if the client sent only
     * an ID.
     */
    TopicProduceResponse addTopic(TopicProduceData topic, @Nullable String name) {
      String message = name == null ? topic.topicId().toString() : name;
      if (!response.responses().isEmpty()) {
        if (topics == null) {
          TopicProduceResponse first = response.responses().iterator().next();
          topics = new HashMap<>(Map.of(first.name(), first));
        }
        TopicProduceResponse present = topics.get(message);
        if (present != null) {
          return present;
        }
      }
      TopicProduceResponse topicResponse =
          new TopicProduceResponse().setName(message).setTopicId(topic.topicId());
      topicResponse.setPartitionResponses(new ArrayList<>(topic.partitionData().size()));
      if (topics != null) {
        topics.put(message, topicResponse);
      }
      return KeyedLists.add(response.responses(), topicResponse);
    }

    void onPartitionStarted() {
      pending.incrementAndGet();
      unwritten.incrementAndGet();
    }

    /** Notes that a partition no longer needs the bytes of the request. */
    void onPartitionReleased() {
      if (unwritten.decrementAndGet() == 0) {
        context.releaseRequestBytes();
      }
    }

    void onPartitionCompleted() {
      if (pending.decrementAndGet() == 0) {
        finish();
      }
    }

    CompletionStage<@Nullable ProduceResponseData> whenDecided() {
      onPartitionReleased();
      onPartitionCompleted();
      return decided;
    }

    void hint(int leader) {
      LeaderLookup.Address address = lookup.address(leader, context.listenerName());
      if (address == null) {
        return;
      }
      synchronized (response) {
        if (response.nodeEndpoints().find(leader) == null) {
          response
              .nodeEndpoints()
              .add(
                  new NodeEndpoint()
                      .setNodeId(leader)
                      .setHost(address.host())
                      .setPort(address.port())
                      .setRack(address.rack()));
        }
      }
    }

    private void finish() {
      if (acks != 0) {
        decided.complete(response);
        return;
      }
      // With acks=0 there is no response, so closing the connection is the only way to report an
      // error.
      for (TopicProduceResponse topic : response.responses()) {
        for (PartitionProduceResponse partition : topic.partitionResponses()) {
          if (partition.errorCode() != Errors.NONE.code()) {
            context.closeConnection(
                "Produce with acks=0 to "
                    + topic.name()
                    + "-"
                    + partition.index()
                    + " failed with "
                    + Errors.forCode(partition.errorCode()));
          }
        }
      }
      decided.complete(null);
    }
  }
}
