package io.milena.broker.transaction;

import io.milena.broker.coordinator.CoordinatorTask;
import io.milena.broker.coordinator.Effects;
import io.milena.broker.coordinator.Moment;
import io.milena.storage.Batches;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.producer.ProducerStates;
import io.milena.storage.segment.CompletedTransaction;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnResult;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * Simulates transactions with the real {@link Transaction} and the real {@link ProducerStates} of
 * several partitions. Messages are lost, delayed and duplicated. The coordinator crashes between
 * any two steps and loses unreplicated records, and its writes fail or appear to fail. Producers
 * crash, and new producers start while old ones are still running.
 *
 * <p>With odd seeds the partitions have {@code durability=fsync}, and each crash of the coordinator
 * is a power failure that also loses the replicated records that were not flushed.
 */
final class TransactionSimulation {

  private static final String ID = "t";
  private static final int PARTITIONS = 3;
  private static final int TIMEOUT_MS = 2_000;
  private static final long FAULTS_UNTIL_MS = 20_000;
  private static final long ENDS_MS = 60_000;
  private static final long REQUEST_TIMEOUT_MS = 300;

  /** The maximum number of in-flight batches from a producer to a partition. */
  private static final int IN_FLIGHT_MAX = 5;

  private static final long DELIVERY_TIMEOUT_MS = 1_500;

  /** A bug that can be injected into the simulation. */
  enum Bug {
    NONE,
    /** Partitions allow transactions to begin that the coordinator does not know about. */
    UNVERIFIED,
    /** The batches at the start of a transaction may be appended in any order. */
    UNORDERED,
    /** The coordinator does not flush the state of transactions on fsync topics. */
    UNSYNCED
  }

  private record Event(long atMs, long order, Runnable action) {}

  private final Random random;
  private final Bug bug;
  private final boolean hasPowerFailures;
  private final FsyncTopics fsyncTopics;
  private final PriorityQueue<Event> events =
      new PriorityQueue<>(
          java.util.Comparator.comparingLong(Event::atMs).thenComparingLong(Event::order));
  private final List<Partition> partitions = new ArrayList<>();
  private final Coordinator coordinator = new Coordinator();

  /** The outcome that was reported to the producer of each transaction: true for a commit. */
  private final Map<String, Boolean> reported = new HashMap<>();

  /** Batches that were acknowledged, by transaction. */
  private final Map<String, Set<Batch>> acknowledged = new HashMap<>();

  private long nowMs;
  private long order;
  private long nextProducerId = 1_000;
  private int producers;

  TransactionSimulation(long seed, Bug bug) {
    this.random = new Random(seed);
    this.bug = bug;
    this.hasPowerFailures = (seed & 1) == 1;
    this.fsyncTopics =
        new FsyncTopics() {
          @Override
          public boolean contains(String topic) {
            return !isEmpty();
          }

          @Override
          public boolean isEmpty() {
            return !hasPowerFailures || bug == Bug.UNSYNCED;
          }
        };
    for (int i = 0; i < PARTITIONS; i++) {
      partitions.add(new Partition(new TopicPartition("p", i)));
    }
  }

  void run() {
    coordinator.start();
    new Producer().begin();
    after(1_000 + random.nextInt(4_000), this::maybeReplace);
    after(random.nextInt(2_000), coordinator::maybeCrash);
    while (!events.isEmpty() && events.peek().atMs() < ENDS_MS) {
      Event next = events.poll();
      nowMs = next.atMs();
      next.action().run();
    }
    check();
  }

  int committed() {
    return (int) reported.values().stream().filter(it -> it).count();
  }

  int aborted() {
    return reported.size() - committed();
  }

  private void after(long delayMs, Runnable action) {
    events.add(new Event(nowMs + delayMs, order++, action));
  }

  private boolean faulty(int percent) {
    return nowMs < FAULTS_UNTIL_MS && random.nextInt(100) < percent;
  }

  /**
   * Sends a message over the simulated network.
   *
   * @param mayBeLate whether the message may be duplicated or arrive after the sender has stopped
   *     waiting. The older protocol cannot tolerate this (KAFKA-17754): all its transactions have
   *     the same epoch, so a late EndTxn request or marker ends the next transaction
   */
  private void send(boolean mayBeLate, Runnable delivery) {
    if (faulty(3)) {
      return;
    }
    after(random.nextInt(20), delivery);
    if (mayBeLate && faulty(6)) {
      after(random.nextInt(3_000), delivery);
    }
  }

  /**
   * May start another producer with the same transactional ID while the previous one is still
   * running.
   */
  private void maybeReplace() {
    if (nowMs < FAULTS_UNTIL_MS) {
      new Producer().begin();
      after(1_000 + random.nextInt(6_000), this::maybeReplace);
    }
  }

  // ---- partitions

  private sealed interface Entry {
    long producerId();
  }

  private record Batch(
      TopicPartition to, long producerId, short epoch, int sequence, String transaction)
      implements Entry {}

  private record Marker(long producerId, boolean committed) implements Entry {}

  private final class Partition {
    final TopicPartition name;
    final ProducerStates states = new ProducerStates(0);
    final List<Entry> log = new ArrayList<>();

    Partition(TopicPartition name) {
      this.name = name;
    }

    AppendOutcome append(MemoryRecords batch, AppendOrigin origin, Entry entry) {
      ByteBuffer bytes = batch.buffer();
      AppendOutcome rejection = states.check(bytes, 0, origin);
      if (isLetIn(rejection, origin)) {
        rejection = null;
      }
      if (rejection != null) {
        return rejection;
      }
      bytes.putLong(0, log.size());
      CompletedTransaction completed = states.update(bytes, 0);
      if (completed != null) {
        states.complete(completed);
      }
      log.add(entry);
      return new AppendOutcome.Appended(log.size() - 1, log.size() - 1, -1);
    }

    private boolean isLetIn(@Nullable AppendOutcome rejection, AppendOrigin origin) {
      return switch (bug) {
        case NONE, UNSYNCED -> false;
        case UNVERIFIED -> rejection instanceof AppendOutcome.Unverified;
        case UNORDERED ->
            origin.verification() != 0
                && rejection instanceof AppendOutcome.Rejected rejected
                && rejected.error() == Errors.OUT_OF_ORDER_SEQUENCE_NUMBER;
      };
    }

    Errors mark(Markers markers, int coordinatorEpoch) {
      ControlRecordType type =
          markers.committed() ? ControlRecordType.COMMIT : ControlRecordType.ABORT;
      AppendOutcome outcome =
          append(
              Batches.marker(
                  log.size(),
                  markers.producerId(),
                  markers.producerEpoch(),
                  coordinatorEpoch,
                  type),
              markers.version() >= 2
                  ? AppendOrigin.COORDINATOR_OF_EPOCHS
                  : AppendOrigin.COORDINATOR,
              new Marker(markers.producerId(), markers.committed()));
      return outcome instanceof AppendOutcome.Rejected rejected ? rejected.error() : Errors.NONE;
    }
  }

  // ---- the coordinator

  private final class Coordinator {
    private final List<TransactionRecord> log = new ArrayList<>();

    /** The number of records that survive any crash. */
    private int safe;

    private int epoch;
    private @Nullable Transaction core;
    private final Map<Long, Consumer<Message>> waiting = new HashMap<>();
    private long nextRequestId;

    void start() {
      epoch++;
      waiting.clear();
      safe = log.size();
      Transaction fresh = new Transaction(ID, TransactionConfig.DEFAULT, fsyncTopics);
      log.forEach(fresh::replay);
      core = fresh;
      run(fresh.resume(now()));
    }

    void maybeCrash() {
      if (nowMs < FAULTS_UNTIL_MS) {
        core = null;
        while (log.size() > safe && random.nextBoolean()) {
          log.removeLast();
        }
        after(random.nextInt(500), this::start);
        after(500 + random.nextInt(3_000), this::maybeCrash);
      }
    }

    void ask(TransactionRequest<?> request, Consumer<Message> reply) {
      Transaction alive = core;
      if (alive == null) {
        reply.accept(request.errorResponse(Errors.NOT_COORDINATOR));
        return;
      }
      long requestId = nextRequestId++;
      waiting.put(requestId, reply);
      run(alive.handle(requestId, request, now()));
    }

    private Moment now() {
      return new Moment(nowMs, nowMs);
    }

    private void run(Effects effects) {
      effects.appends().forEach(this::append);
      effects.tasks().forEach(this::send);
      for (Effects.Reply reply : effects.replies()) {
        Consumer<Message> replyTo = waiting.remove(reply.requestId());
        if (replyTo != null) {
          replyTo.accept((Message) reply.response());
        }
      }
      Transaction alive = core;
      if (alive != null && alive.wakeAtMs() != Long.MAX_VALUE) {
        int incarnation = epoch;
        after(
            Math.max(1, alive.wakeAtMs() - nowMs),
            () -> {
              if (core == alive && epoch == incarnation) {
                run(alive.onTimer(now()));
              }
            });
      }
    }

    private void append(Effects.Append append) {
      require(hasPowerFailures || !append.requiresSync(), "default topics caused a flush");
      int incarnation = epoch;
      Errors error =
          faulty(4)
              ? Errors.NOT_ENOUGH_REPLICAS
              : faulty(4) ? Errors.REQUEST_TIMED_OUT : Errors.NONE;
      if (error != Errors.NOT_ENOUGH_REPLICAS) {
        append.records().forEach(record -> log.add((TransactionRecord) record));
      }
      int end = log.size();
      after(
          1 + random.nextInt(10),
          () -> {
            Transaction alive = core;
            if (alive != null && epoch == incarnation) {
              if (error == Errors.NONE && (append.requiresSync() || !hasPowerFailures)) {
                safe = end;
              }
              run(alive.appended(append.appendId(), error, now()));
            }
          });
    }

    private void send(CoordinatorTask task) {
      Markers markers = (Markers) task;
      Set<TopicPartition> left = new HashSet<>(markers.partitions());
      boolean mayBeLate = markers.version() >= 2;
      markers.partitions().forEach(name -> tell(markers, mayBeLate, epoch, name, left));
    }

    private void tell(
        Markers markers,
        boolean mayBeLate,
        int incarnation,
        TopicPartition name,
        Set<TopicPartition> left) {
      if (epoch != incarnation || !left.contains(name)) {
        return;
      }
      TransactionSimulation.this.send(
          mayBeLate,
          () -> {
            Errors error = partitions.get(name.partition()).mark(markers, incarnation);
            TransactionSimulation.this.send(
                false,
                () -> {
                  Transaction alive = core;
                  boolean over = error == Errors.NONE || error == Errors.INVALID_PRODUCER_EPOCH;
                  if (alive != null && epoch == incarnation && over && left.remove(name)) {
                    if (left.isEmpty()) {
                      run(alive.onTaskCompleted(markers, null, now()));
                    }
                  }
                });
          });
      after(100, () -> tell(markers, mayBeLate, incarnation, name, left));
    }
  }

  // ---- producers

  /** A producer process that runs one transaction after another until it is fenced or crashes. */
  private final class Producer {
    private final String name = "producer-" + producers++;
    private final short version = (short) (random.nextBoolean() ? 2 : 0);
    private final Map<Integer, Integer> sequences = new HashMap<>();
    private long id = -1;
    private short epoch = -1;
    private int count;
    private boolean needsNewEpoch;
    private boolean dead;

    /** Retries a request until it gets a definitive response. A fatal error stops the producer. */
    private <A extends Message> void ask(
        TransactionRequest<A> request,
        java.util.function.Function<A, Errors> errorOf,
        Consumer<A> then) {
      if (dead || faulty(1)) {
        dead = true;
        return;
      }
      boolean[] responded = {false};
      send(
          version == 2,
          () ->
              coordinator.ask(
                  request,
                  message ->
                      send(
                          false,
                          () -> {
                            if (!responded[0] && !dead) {
                              responded[0] = true;
                              @SuppressWarnings("unchecked")
                              A response = (A) message;
                              onResponse(request, errorOf, then, response);
                            }
                          })));
      after(
          REQUEST_TIMEOUT_MS,
          () -> {
            if (!responded[0]) {
              responded[0] = true;
              ask(request, errorOf, then);
            }
          });
    }

    private <A extends Message> void onResponse(
        TransactionRequest<A> request,
        java.util.function.Function<A, Errors> errorOf,
        Consumer<A> then,
        A response) {
      switch (errorOf.apply(response)) {
        case NONE -> then.accept(response);
        case CONCURRENT_TRANSACTIONS, NOT_COORDINATOR, COORDINATOR_NOT_AVAILABLE ->
            after(20, () -> ask(request, errorOf, then));
        default -> dead = true;
      }
    }

    /** Initializes the producer, or continues in a new epoch (KIP-360). */
    void begin() {
      ask(
          new TransactionRequest.InitProducer(
              new InitProducerIdRequestData()
                  .setTransactionalId(ID)
                  .setTransactionTimeoutMs(TIMEOUT_MS)
                  .setProducerId(id)
                  .setProducerEpoch(epoch),
              nextProducerId++),
          response -> Errors.forCode(response.errorCode()),
          (InitProducerIdResponseData response) -> {
            goOnAs(response.producerId(), response.producerEpoch());
            needsNewEpoch = false;
            transact();
          });
    }

    private void goOnAs(long newId, short newEpoch) {
      if (newId != id || newEpoch != epoch) {
        id = newId;
        epoch = newEpoch;
        sequences.clear();
      }
    }

    private void transact() {
      if (nowMs > FAULTS_UNTIL_MS + 5_000) {
        return;
      }
      String transaction = name + "/" + count++;
      Set<TopicPartition> chosen = new HashSet<>();
      while (chosen.isEmpty()) {
        partitions.forEach(each -> {
          if (random.nextBoolean()) {
            chosen.add(each.name);
          }
        });
      }
      if (version == 2) {
        produce(transaction, chosen);
      } else {
        ask(
            new TransactionRequest.AddPartitions(ID, id, epoch, chosen, false, (short) 0),
            TransactionSimulation::errorOf,
            _ -> produce(transaction, chosen));
      }
    }

    /** Sends all batches of a transaction without waiting for the response to the first. */
    private void produce(String transaction, Set<TopicPartition> chosen) {
      Set<Batch> unanswered = new HashSet<>();
      long untilMs = nowMs + DELIVERY_TIMEOUT_MS;
      for (TopicPartition to : chosen) {
        List<Batch> batches = new ArrayList<>();
        for (int left = 1 + random.nextInt(IN_FLIGHT_MAX); left > 0; left--) {
          int sequence = sequences.merge(to.partition(), 1, Integer::sum) - 1;
          batches.add(new Batch(to, id, epoch, sequence, transaction));
        }
        unanswered.addAll(batches);
        deliver(batches, unanswered, untilMs);
      }
    }

    /**
     * Delivers batches in order over one connection. If one is lost, all later batches are lost
     * too.
     */
    private void deliver(List<Batch> batches, Set<Batch> unanswered, long untilMs) {
      if (dead || unanswered.isEmpty()) {
        return;
      }
      if (nowMs >= untilMs) {
        // The outcome of these batches is unknown. Older clients need a new epoch before they
        // continue.
        unanswered.clear();
        needsNewEpoch = version < 2;
        end(batches.getFirst().transaction(), false);
        return;
      }
      Set<Batch> inFlight = new LinkedHashSet<>(batches);
      long delayMs = 0;
      for (Batch batch : batches) {
        if (faulty(3)) {
          break;
        }
        Runnable arrival =
            () ->
                append(
                    batch,
                    AppendOrigin.CLIENT,
                    outcome ->
                        send(
                            false,
                            () -> {
                              if (!dead && !unanswered.isEmpty() && inFlight.remove(batch)) {
                                onOutcome(outcome, batch, unanswered, untilMs);
                              }
                            }));
        delayMs += random.nextInt(10);
        after(delayMs, arrival);
        if (faulty(6)) {
          after(delayMs + random.nextInt(3_000), arrival);
        }
      }
      after(
          REQUEST_TIMEOUT_MS,
          () -> {
            if (!inFlight.isEmpty()) {
              List<Batch> again = List.copyOf(inFlight);
              inFlight.clear();
              deliver(again, unanswered, untilMs);
            }
          });
    }

    private void onOutcome(
        AppendOutcome outcome, Batch batch, Set<Batch> unanswered, long untilMs) {
      switch (outcome) {
        case AppendOutcome.Appended _, AppendOutcome.Duplicate _ -> {
          acknowledged.computeIfAbsent(batch.transaction(), _ -> new HashSet<>()).add(batch);
          unanswered.remove(batch);
          if (unanswered.isEmpty()) {
            boolean commit = random.nextInt(4) > 0;
            after(faulty(5) ? TIMEOUT_MS : 0, () -> end(batch.transaction(), commit));
          }
        }
        case AppendOutcome.Rejected rejected
            when rejected.error() == Errors.NOT_ENOUGH_REPLICAS
                || rejected.error() == Errors.OUT_OF_ORDER_SEQUENCE_NUMBER ->
            after(20, () -> deliver(List.of(batch), unanswered, untilMs));
        case AppendOutcome.Rejected _ when version == 2 -> {
          // The transaction timed out or another producer has started. The coordinator reports
          // which.
          unanswered.clear();
          end(batch.transaction(), false);
        }
        default -> dead = true;
      }
    }

    /** Appends a batch as ProduceHandler does, but without its queue for later batches. */
    private void append(Batch batch, AppendOrigin origin, Consumer<AppendOutcome> reply) {
      MemoryRecords records =
          Batches.batch()
              .by(batch.producerId(), batch.epoch(), batch.sequence())
              .transactional()
              .ofCount(1);
      AppendOutcome outcome = partitions.get(batch.to().partition()).append(records, origin, batch);
      if (!(outcome instanceof AppendOutcome.Unverified(long verification))) {
        reply.accept(outcome);
        return;
      }
      TransactionRequest.AddPartitions request =
          new TransactionRequest.AddPartitions(
              ID, batch.producerId(), batch.epoch(), Set.of(batch.to()), version < 2, version);
      send(
          version == 2,
          () ->
              coordinator.ask(
                  request,
                  response ->
                      send(
                          true,
                          () -> {
                            Errors error = errorOf((AddPartitionsToTxnResult) response);
                            switch (error) {
                              case NONE ->
                                  append(
                                      batch,
                                      AppendOrigin.verified(verification, version == 2),
                                      reply);
                              case CONCURRENT_TRANSACTIONS,
                                  NOT_COORDINATOR,
                                  COORDINATOR_NOT_AVAILABLE ->
                                  reply.accept(
                                      new AppendOutcome.Rejected(Errors.NOT_ENOUGH_REPLICAS, ""));
                              default -> reply.accept(new AppendOutcome.Rejected(error, ""));
                            }
                          })));
    }

    private void end(String transaction, boolean commit) {
      ask(
          new TransactionRequest.End(
              new EndTxnRequestData()
                  .setTransactionalId(ID)
                  .setProducerId(id)
                  .setProducerEpoch(epoch)
                  .setCommitted(commit),
              version,
              nextProducerId++),
          response -> Errors.forCode(response.errorCode()),
          (EndTxnResponseData response) -> {
            reported.put(transaction, commit);
            if (version == 2) {
              goOnAs(response.producerId(), response.producerEpoch());
            }
            after(random.nextInt(50), needsNewEpoch ? this::begin : this::transact);
          });
    }
  }

  private static Errors errorOf(AddPartitionsToTxnResult response) {
    return Errors.forCode(
        response
            .topicResults()
            .iterator()
            .next()
            .resultsByPartition()
            .iterator()
            .next()
            .partitionErrorCode());
  }

  // ---- invariants

  /**
   * Reads every partition as a read_committed consumer would, and compares the records with the
   * outcomes that the producers received.
   */
  private void check() {
    Map<String, Set<Batch>> committed = new HashMap<>();
    Map<String, Set<Batch>> aborted = new HashMap<>();
    for (Partition partition : partitions) {
      Map<Long, List<Batch>> open = new HashMap<>();
      Map<List<Number>, Integer> sequences = new HashMap<>();
      for (Entry entry : partition.log) {
        switch (entry) {
          case Batch batch -> {
            int next =
                sequences.merge(List.of(batch.producerId(), batch.epoch()), 1, Integer::sum) - 1;
            require(batch.sequence() == next, batch + " is where " + next + " belongs");
            open.computeIfAbsent(batch.producerId(), _ -> new ArrayList<>()).add(batch);
          }
          case Marker marker -> {
            List<Batch> ended = open.remove(marker.producerId());
            for (Batch each : ended == null ? List.<Batch>of() : ended) {
              (marker.committed() ? committed : aborted)
                  .computeIfAbsent(each.transaction(), _ -> new HashSet<>())
                  .add(each);
            }
          }
        }
      }
      require(
          open.isEmpty(), partition.name + " has transactions that are never completed: " + open);
    }
    committed.forEach((transaction, batches) -> {
      require(!aborted.containsKey(transaction), transaction + " counts in part: " + batches);
      require(reported.getOrDefault(transaction, true), transaction + " counts, though aborted");
      require(
          batches.containsAll(acknowledged.getOrDefault(transaction, Set.of())),
          transaction + " counts without " + acknowledged.get(transaction) + ": " + batches);
    });
    reported.forEach((transaction, commit) ->
        require(!commit || committed.containsKey(transaction), transaction + " is lost"));
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new AssertionError(otherwise);
    }
  }
}
