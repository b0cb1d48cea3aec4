package io.milena.share.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.coordinator.Moment;
import io.milena.broker.monitor.share.RecordCounts;
import io.milena.metadata.config.group.EffectiveGroupConfig;
import io.milena.metadata.config.group.ShareGroupConfig;
import io.milena.share.Acknowledgement;
import io.milena.share.Acknowledgement.Type;
import io.milena.share.AcquireLimits;
import io.milena.share.AcquiredRange;
import io.milena.share.DeliveryTerms;
import io.milena.share.FailedRecord;
import io.milena.share.FailureCause;
import io.milena.share.LockOwner;
import io.milena.share.Unblock;
import io.milena.share.state.ShareState;
import io.milena.share.state.ShareStateWriter;
import io.milena.share.state.StateRange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Runs a share-partition in virtual time, with dying consumers, leader changes, late and lost
 * writes, hot keys, a failing dead-letter topic and retention, and checks it against a model of
 * each record. At random points, it also checks that the stored state and the log rebuild the state
 * in memory.
 */
final class ShareSimulation {

  /** A defect in the surroundings of the state machine, which the checks must detect. */
  enum Bug {
    NONE,
    CONFIRMS_BEFORE_REPLICATION,
    STORE_DROPS_DUE_TIMES,
    STORE_SKIPS_A_RECORD,
    IGNORES_KEYS,
    IGNORES_DELAYS,
    EXPIRES_LOCKS_EARLY,
    DROPS_DEAD_LETTERS,
    COUNTS_DISCARDS_AS_LETTERS,
    REREAD_MISSES_RECORDS,
    SUCCESSOR_IGNORES_LEASE,
    STORE_DROPS_DELIVERY_COUNTS
  }

  private static final int LOCK_MS = 15_000;

  /** The model of one offset. */
  private static final class Job {
    final DeliveryTerms terms;
    boolean isGap;
    @Nullable String owner;
    long lockEndMs;
    long notBeforeMs;
    boolean wasDelivered;
    boolean isAccepted;
    boolean isConfirmed;
    boolean isDeadLettered;
    boolean isDiscarded;

    /** Whether the filter excludes it, and whether a leader has therefore skipped it. */
    boolean isForOthers;

    boolean isFiltered;

    Job(DeliveryTerms terms, boolean isGap) {
      this.terms = terms;
      this.isGap = isGap;
      this.notBeforeMs = terms.dueAtMs();
    }
  }

  private final Random random;
  private final Bug bug;
  private final ShareGroupConfig config;
  private final StateLimits limits;
  private final List<Job> log = new ArrayList<>();
  private final TreeMap<Long, StateRange> stored = new TreeMap<>();
  private long storedStart;
  private int logStart;
  private long nowMs = 1_000_000;
  private SharePartition leader;
  private @Nullable StateWrite inFlight;

  /** The previous leader, which does not know that it has been replaced. */
  private @Nullable SharePartition replaced;

  /** Whether the previous leader has yet to see the response to a write that was stored. */
  private boolean isResponseLate;

  private long lastCallMs;

  /** The letters that the current leader has had written. */
  private long lettersWritten;

  /** The confirmations that wait for the next write, and for the one in flight. */
  private final List<Runnable> unwritten = new ArrayList<>();

  private final List<Runnable> writing = new ArrayList<>();

  ShareSimulation(long seed, Bug bug) {
    this.random = new Random(seed);
    this.bug = bug;
    Map<String, String> settings = new HashMap<>();
    settings.put("share.record.lock.duration.ms", Integer.toString(LOCK_MS));
    settings.put("share.partition.max.record.locks", "100");
    settings.put("share.delivery.count.limit", Integer.toString(2 + random.nextInt(5)));
    if (random.nextBoolean()) {
      settings.put("share.retry.backoff.ms", Integer.toString(random.nextInt(2) * 500));
    }
    if (random.nextInt(5) == 0) {
      settings.put("errors.deadletterqueue.topic.name", "");
    }
    settings.put("share.order.on.failure", random.nextBoolean() ? "block" : "continue");
    this.config = EffectiveGroupConfig.of(settings).share();
    int keyQueue = 1 + random.nextInt(8);
    this.limits =
        random.nextBoolean()
            ? new StateLimits(40_000, 300_000, keyQueue)
            : new StateLimits(60, 90, keyQueue);
    this.leader = load();
  }

  void run() {
    for (int step = 0; step < 1_500; step++) {
      String owner = "member-" + random.nextInt(4);
      int action = random.nextInt(200);
      if (action < 25) {
        produce();
      } else if (action < 70) {
        fetch(owner);
        fetchFromReplacedLeader();
      } else if (action < 120) {
        acknowledge(owner, Type.values()[Math.max(0, random.nextInt(8) - 4)]);
      } else if (action < 160) {
        replicate();
      } else if (action < 162) {
        compareWithReload();
        checkAccounts();
      } else if (action < 164) {
        unblock();
      } else if (action < 170) {
        writeDeadLetters();
      } else if (action < 193) {
        nowMs += random.nextInt(random.nextInt(10) == 0 ? LOCK_MS : 300);
      } else if (action < 197) {
        leader.releaseAll(owner, random.nextBoolean() ? null : FailureCause.DISCONNECTED, now());
        log.stream().filter(job -> owner.equals(job.owner)).forEach(job -> job.owner = null);
      } else if (action < 199) {
        failOver();
      } else {
        logStart = Math.min(log.size(), logStart + random.nextInt(10));
      }
      beginWrite();
    }
    drain();
  }

  private void drain() {
    for (int round = 0; round < 5_000 && storedStart < log.size(); round++) {
      fetch("last");
      acknowledge("last", Type.ACCEPT);
      leader.unblockKeys();
      writeDeadLetters();
      beginWrite();
      replicate();
      nowMs += 300;
    }
    assertThat(storedStart).as("the start offset after draining").isEqualTo(log.size());
    assertThat(leader.counts(log.size())).isEqualTo(RecordCounts.NONE);
    checkAccounts();
  }

  /** Checks that each record is accepted, filtered, a dead letter, or still waiting. */
  private void checkAccounts() {
    for (int offset = logStart; offset < log.size(); offset++) {
      Job job = log.get(offset);
      boolean hasEnded = job.isAccepted || job.isFiltered || job.isDeadLettered || job.isDiscarded;
      check(job.isGap || hasEnded || !isStoredComplete(offset), "was lost", offset);
    }
    assertThat(leader.totals().deadLettered())
        .as("the count of dead letters")
        .isLessThanOrEqualTo(lettersWritten);
  }

  private void produce() {
    for (int count = random.nextInt(4); count > 0; count--) {
      long dueAtMs = random.nextInt(5) == 0 ? nowMs + random.nextInt(20_000) : 0;
      long expiresAtMs = random.nextInt(20) == 0 ? nowMs + random.nextInt(5_000) : 0;
      String problem = random.nextInt(50) == 0 ? "invalid" : "";
      DeliveryTerms terms =
          problem.isEmpty()
              ? new DeliveryTerms(random.nextInt(8), dueAtMs, expiresAtMs, "")
              : new DeliveryTerms(random.nextInt(8), 0, 0, problem);
      log.add(new Job(terms, random.nextInt(12) == 0));
      log.getLast().isForOthers = random.nextInt(15) == 0;
    }
  }

  private void fetch(String owner) {
    int requested = 1 + random.nextInt(8);
    leader.onLogStart(logStart);
    reread();
    while (leader.needsRecords(requested) > 0 && leader.cursor() < log.size()) {
      readNext(leader);
    }
    if (bug == Bug.EXPIRES_LOCKS_EARLY) {
      leader.advance(new Moment(nowMs + LOCK_MS / 2, nowMs));
    }
    AcquireLimits wanted = AcquireLimits.of(requested, 10_000, random.nextBoolean());
    for (AcquiredRange range : leader.acquire(new LockOwner(owner, ""), wanted, now()).ranges()) {
      assertThat(range.deliveryCount()).isBetween(1, config.deliveryCountLimit());
      for (long offset = range.firstOffset(); offset <= range.lastOffset(); offset++) {
        if (!leader.needsRecheck(offset)
            || leader.recheck(offset, termsOf(log.get((int) offset)), now())) {
          onDelivered((int) offset, owner);
        }
      }
    }
  }

  private void readNext(SharePartition partition) {
    int offset = (int) partition.cursor();
    Job job = log.get(offset);
    if (job.isGap) {
      partition.skipTo(offset + 1);
    } else if (job.isForOthers) {
      job.isFiltered = true;
      if (!partition.onFiltered(offset)) {
        partition.onRecord(offset, 0, 100, offset % 3 == 0, termsOf(job), now());
      }
    } else {
      partition.onRecord(offset, 0, 100, offset % 3 == 0, termsOf(job), now());
    }
  }

  /** Skips or retries the failed record of a blocked key. */
  private void unblock() {
    leader.onLogStart(logStart);
    for (long offset : leader.status(log.size(), "").heldOffsets()) {
      Job job = log.get((int) offset);
      boolean retries = random.nextBoolean();
      settle();
      if (leader.unblock(new Unblock(null, offset, retries), now()) >= 0 && retries) {
        job.isConfirmed = false;
        job.notBeforeMs = 0;
      }
    }
  }

  /** Replicates all changes. */
  private void settle() {
    do {
      replicate();
      beginWrite();
    } while (inFlight != null);
  }

  /**
   * Checks that a new leader would have the same state. Locks are not stored, so they end first.
   */
  private void compareWithReload() {
    if (bug != Bug.NONE && bug != Bug.STORE_DROPS_DELIVERY_COUNTS) {
      return; // The other checks must find the other bugs.
    }
    for (Job job : log) {
      if (job.owner != null) {
        leader.releaseAll(job.owner, null, now());
        job.owner = null;
      }
    }
    leader.onLogStart(logStart);
    leader.advance(now());
    do {
      reread();
      settle();
    } while (leader.nextReread(now()) >= 0);

    SharePartition copy = new SharePartition(storedState(), config, limits, now());
    copy.onLogStart(logStart);
    while (copy.cursor() < leader.cursor()) {
      readNext(copy);
    }
    // A failed record that retention has deleted keeps its key only until its dead letter is
    // written.
    if (leader.startOffset() >= logStart) {
      assertThat(copy.describeRecords())
          .as("the reloaded state")
          .isEqualTo(leader.describeRecords());
      assertThat(copy.delayUntilNextEventMs(now())).isEqualTo(leader.delayUntilNextEventMs(now()));
    }
  }

  /** A replaced leader must deliver nothing, because its successor accepts acknowledgements. */
  private void fetchFromReplacedLeader() {
    if (replaced == null) {
      return;
    }
    if (isResponseLate && random.nextBoolean()) {
      isResponseLate = false;
      replaced.onWritten(now());
    }
    AcquireLimits wanted = AcquireLimits.of(1, 10_000, true);
    for (AcquiredRange range :
        replaced.acquire(new LockOwner("stale", ""), wanted, now()).ranges()) {
      check(false, "was delivered by two leaders", (int) range.firstOffset());
    }
  }

  /** Rereads a few batches of three offsets, so that a pass can span other events. */
  private void reread() {
    for (int batches = random.nextInt(6); batches > 0; batches--) {
      int from = (int) leader.nextReread(now());
      if (from < 0) {
        return;
      }
      int end = Math.min(log.size(), from - from % 3 + 3);
      // Compaction sometimes removes a deferred record.
      log.get(from).isGap |= random.nextInt(30) == 0;
      for (int offset = from - from % 3; offset < end; offset++) {
        if (!log.get(offset).isGap && !(bug == Bug.REREAD_MISSES_RECORDS && offset % 7 == 0)) {
          leader.onReread(offset, 0, 100, termsOf(log.get(offset)), now());
        }
      }
      leader.rereadTo(end);
    }
  }

  private DeliveryTerms termsOf(Job job) {
    return new DeliveryTerms(
        bug == Bug.IGNORES_KEYS ? 0 : job.terms.key(),
        bug == Bug.IGNORES_DELAYS ? 0 : job.terms.dueAtMs(),
        job.terms.expiresAtMs(),
        job.terms.problem());
  }

  private void onDelivered(int offset, String owner) {
    Job job = log.get(offset);
    check(
        !job.isGap && !job.isForOthers && job.terms.problem().isEmpty(),
        "is not deliverable",
        offset);
    check(!isLocked(job), "has two locks", offset);
    check(!job.isConfirmed, "was delivered after its acknowledgement", offset);
    check(nowMs >= job.notBeforeMs, "was delivered early", offset);
    check(job.terms.expiresAtMs() == 0 || nowMs < job.terms.expiresAtMs(), "has expired", offset);
    for (int other = logStart; other < log.size() && job.terms.key() != 0; other++) {
      Job sibling = log.get(other);
      if (sibling.terms.key() == job.terms.key() && !sibling.isGap && !sibling.isForOthers) {
        boolean hasStarted = stored.containsKey((long) other) && other != offset;
        // A retry keeps its key, even if an earlier record has become due since the first attempt.
        boolean mustPrecede =
            hasStarted
                || (other < offset && sibling.terms.dueAtMs() <= (job.wasDelivered ? 0 : nowMs));
        check(!isLocked(sibling) && (!mustPrecede || isStoredComplete(other)), "overtook", offset);
      }
    }
    job.owner = owner;
    job.wasDelivered = true;
    job.lockEndMs = nowMs + LOCK_MS;
  }

  private boolean isLocked(Job job) {
    return job.owner != null && nowMs < job.lockEndMs;
  }

  private boolean isStoredComplete(long offset) {
    StateRange range = stored.get(offset);
    return offset < storedStart || (range != null && range.state().isComplete());
  }

  private void acknowledge(String owner, Type type) {
    for (int offset = 0; offset < log.size(); offset++) {
      Job job = log.get(offset);
      if (!owner.equals(job.owner) || random.nextInt(4) == 0) {
        continue;
      }
      long delayMs = random.nextBoolean() ? Acknowledgement.BACKOFF : random.nextInt(10_000);
      List<Acknowledgement> one = List.of(new Acknowledgement(offset, offset, type, delayMs, ""));
      check(leader.acknowledge("stranger", one, now()).isPresent(), "obeyed a stranger", offset);
      boolean isApplied = leader.acknowledge(owner, one, now()).isEmpty();
      check(isApplied == isLocked(job) || bug != Bug.NONE, "has the wrong lock", offset);
      job.owner = isApplied && type == Type.RENEW ? owner : null;
      job.lockEndMs = nowMs + LOCK_MS;
      long dueAtMs = nowMs + delayMs;
      if (isApplied && type == Type.RELEASE) {
        unwritten.add(() -> job.notBeforeMs = Math.max(job.notBeforeMs, dueAtMs));
      } else if (isApplied && type != Type.RENEW) {
        job.isAccepted |= type == Type.ACCEPT;
        job.isConfirmed = bug == Bug.CONFIRMS_BEFORE_REPLICATION;
        unwritten.add(() -> job.isConfirmed = true);
      }
    }
  }

  private void writeDeadLetters() {
    List<FailedRecord> failures = leader.deadLetters(5);
    if (config.deadLetters().topic().isEmpty()) {
      failures.stream()
          .filter(failure -> failure.cause() != FailureCause.DELETED)
          .forEach(failure -> log.get((int) failure.offset()).isDiscarded = true);
      if (bug == Bug.COUNTS_DISCARDS_AS_LETTERS) {
        leader.onDeadLettered(failures.size());
      } else {
        leader.onDiscarded(failures.size());
      }
      return;
    }
    if (random.nextInt(4) == 0) {
      return; // The topic rejects them.
    }
    for (FailedRecord failure : failures) {
      lettersWritten += failure.cause() == FailureCause.DELETED ? 0 : 1;
      check(
          failure.cause() != FailureCause.UNKNOWN || bug != Bug.NONE,
          "lost its cause",
          (int) failure.offset());
      log.get((int) failure.offset()).isDeadLettered |=
          failure.cause() != FailureCause.DELETED && bug != Bug.DROPS_DEAD_LETTERS;
    }
    if (random.nextInt(4) > 0) {
      leader.onDeadLettered(failures.size());
    }
  }

  private void beginWrite() {
    StateWrite write = leader.nextWrite(now());
    if (write != null) {
      inFlight = write;
      writing.addAll(unwritten);
      unwritten.clear();
    }
  }

  private void replicate() {
    if (inFlight != null) {
      apply(inFlight);
      inFlight = null;
      leader.onWritten(now());
      writing.forEach(Runnable::run);
      writing.clear();
    }
  }

  private void apply(StateWrite write) {
    assertThat(write.startOffset()).isGreaterThanOrEqualTo(storedStart);
    storedStart = write.startOffset();
    lastCallMs = nowMs;
    for (StateRange range : write.ranges()) {
      long dueAtMs = bug == Bug.STORE_DROPS_DUE_TIMES ? 0 : range.dueAtMs();
      for (long offset = range.firstOffset(); offset <= range.lastOffset(); offset++) {
        stored.put(
            offset,
            new StateRange(
                offset,
                offset,
                range.state(),
                bug == Bug.STORE_DROPS_DELIVERY_COUNTS ? 0 : range.deliveryCount(),
                dueAtMs));
      }
    }
    stored.headMap(storedStart).clear();
  }

  /** The write in flight may or may not have been stored, and is never confirmed. */
  private void failOver() {
    replaced = leader;
    isResponseLate = inFlight != null && random.nextBoolean();
    if (inFlight != null && isResponseLate) {
      apply(inFlight);
    }
    if (bug != Bug.SUCCESSOR_IGNORES_LEASE) {
      nowMs = Math.max(nowMs, lastCallMs + ShareStateWriter.LEASE_MS);
    }
    if (bug == Bug.STORE_SKIPS_A_RECORD) {
      storedStart = Math.min(log.size(), storedStart + 1);
    }
    inFlight = null;
    unwritten.clear();
    writing.clear();
    log.forEach(job -> job.owner = null);
    leader = load();
  }

  private SharePartition load() {
    lastCallMs = nowMs;
    lettersWritten = 0;
    return new SharePartition(storedState(), config, limits, now());
  }

  private ShareState storedState() {
    return new ShareState(0, storedStart, List.copyOf(stored.values()));
  }

  private Moment now() {
    return new Moment(nowMs, nowMs);
  }

  private static void check(boolean condition, String violation, int offset) {
    if (!condition) {
      throw new AssertionError("Record " + offset + " " + violation);
    }
  }
}
