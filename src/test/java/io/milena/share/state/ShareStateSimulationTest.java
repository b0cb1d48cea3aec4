package io.milena.share.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.broker.coordinator.CoordinatorEvent;
import io.milena.broker.coordinator.CoordinatorRecord;
import io.milena.broker.coordinator.Effects;
import io.milena.broker.coordinator.Moment;
import io.milena.broker.monitor.share.SkipCounts;
import io.milena.share.SharePartitionKey;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Runs one stored share-partition with lost, duplicated and late requests, failed appends,
 * coordinator moves, compaction, new epochs and unclean elections, and compares what each new
 * writer reads with a model.
 */
class ShareStateSimulationTest {

  private static final SharePartitionKey KEY = new SharePartitionKey("a:b", new Uuid(1, 2), 3);
  private static final long LOG_END = 1_000;

  /** Defects that are planted around the state machine, each of which disables one safeguard. */
  private enum Bug {
    NONE,
    UPDATES_SHARE_A_KEY,
    DUPLICATES_ARE_APPLIED,
    LATE_RESETS_ARE_APPLIED
  }

  @Test
  @Seeded
  void everyAcknowledgedWriteIsReadBack() {
    for (long seed : Seeds.range(200)) {
      new Run(seed, Bug.NONE).run();
    }
  }

  @Test
  void plantedBugsAreCaught() {
    for (Bug bug :
        List.of(Bug.UPDATES_SHARE_A_KEY, Bug.DUPLICATES_ARE_APPLIED, Bug.LATE_RESETS_ARE_APPLIED)) {
      assertThatThrownBy(
              () -> {
                for (long seed = 0; seed < 200; seed++) {
                  new Run(seed, bug).run();
                }
              },
              bug.name())
          .isInstanceOf(AssertionError.class);
    }
  }

  @Test
  void deletingTheTopicLeavesNoRecordAfterCompaction() {
    Run run = new Run(1, Bug.NONE);
    run.run();
    assertThat(run.log).hasSizeGreaterThan(1);

    run.isTopicDeleted = true;
    run.isFaulty = false;
    run.move();
    run.perform(run.machine.onEvent(new CoordinatorEvent.TopicsDeleted(Set.of("t")), run.now));
    run.compact(run.log.size());

    assertThat(run.log).allMatch(entry -> entry.value() == null);
    assertThat(run.machine.exists()).isFalse();
  }

  private record Entry(ByteBuffer key, @Nullable ByteBuffer value) {}

  private static final class Run {
    private final long seed;
    private final Random random;
    private final Bug bug;
    private final List<Entry> log = new ArrayList<>();
    private final List<ShareStateRequest> late = new ArrayList<>();
    private final Map<Long, ShareStateResponse> responses = new HashMap<>();
    private final TreeMap<Long, StateRange> model = new TreeMap<>();
    private boolean isTopicDeleted;
    private boolean isFaulty = true;
    private StoredSharePartition machine = new StoredSharePartition(KEY, (_, _) -> isTopicDeleted);
    private Moment now = new Moment(0, 0);

    /** The end of the latest lease of each leader epoch. */
    private final TreeMap<Integer, Long> leases = new TreeMap<>();

    private LogHistory history = LogHistory.UNKNOWN;
    private long nextRequestId;
    private long startOffset;
    private int stateEpoch;
    private int leaderEpoch;
    private int writerEpoch;
    private long sequence;
    private SkipCounts skipped = SkipCounts.NONE;

    Run(long seed, Bug bug) {
      this.seed = seed;
      this.random = new Random(seed);
      this.bug = bug;
    }

    void run() {
      reset();
      for (int step = 0; step < 200; step++) {
        int choice = random.nextInt(100);
        if (choice < 55) {
          write();
        } else if (choice < 60) {
          leaderEpoch++; // The same leader continues, and its epoch has the following records.
          history = historyFrom(random.nextLong(startOffset + 200));
          write();
        } else if (choice < 80) {
          deliverLate(late.get(random.nextInt(late.size())));
        } else if (choice < 90) {
          compact(random.nextInt(log.size() + 1));
          move();
        } else if (choice < 99) {
          elect();
          openAndCompare();
        } else {
          reset();
        }
      }
      openAndCompare();
    }

    private void reset() {
      boolean deletesFirst = random.nextBoolean();
      if (deletesFirst) {
        call(new ShareStateRequest.Replace(KEY, ++stateEpoch, ShareState.NO_OFFSET, false, 0));
      }
      startOffset = random.nextInt(10);
      model.clear();
      skipped = SkipCounts.NONE;
      call(new ShareStateRequest.Replace(KEY, ++stateEpoch, startOffset, deletesFirst, 0));
      // The reset may have chosen an offset that a later leader has written.
      leaderEpoch++;
      history = historyFrom(random.nextInt(10));
      openAndCompare();
    }

    private void write() {
      List<StateRange> ranges = new ArrayList<>();
      for (int left = random.nextInt(4); left > 0; left--) {
        long first = Math.max(0, startOffset - 2 + random.nextInt(200));
        StateRange range =
            new StateRange(
                first,
                first + random.nextInt(4),
                DeliveryState.forId(random.nextInt(5)),
                random.nextInt(2),
                random.nextInt(2));
        ranges.add(range);
        expand(range, model);
      }
      startOffset += random.nextInt(2);
      model.headMap(startOffset).clear();
      if (random.nextInt(4) == 0) {
        skipped = skipped.plus(new SkipCounts(random.nextInt(2), random.nextInt(2), 1, 2));
      }
      call(
          new ShareStateRequest.Write(
              KEY,
              leaderEpoch,
              stateEpoch,
              writerEpoch,
              ++sequence,
              startOffset,
              ranges,
              skipped,
              false));
    }

    /** Keeps the leader, elects one with all records, or elects one whose log is shorter. */
    private void elect() {
      if (random.nextBoolean()) {
        long logEnd = random.nextBoolean() ? LOG_END : random.nextLong(startOffset + 200);
        leaderEpoch++;
        history = historyFrom(logEnd);
        startOffset = Math.min(startOffset, logEnd);
        model.tailMap(logEnd).clear();
      }
    }

    private LogHistory historyFrom(long epochStart) {
      return new LogHistory(List.of(new LogHistory.EpochStart(leaderEpoch, epochStart)), LOG_END);
    }

    private void openAndCompare() {
      ShareStateResponse opened = call(new ShareStateRequest.Open(KEY, leaderEpoch, history));
      writerEpoch = opened.writerEpoch();
      sequence = 0;
      TreeMap<Long, StateRange> actual = new TreeMap<>();
      opened.ranges().forEach(range -> expand(range, actual));
      long complete = model.values().stream().filter(range -> range.state().isComplete()).count();
      assertThat(actual).as("seed %d", seed).isEqualTo(model);
      assertThat(opened.summary())
          .as("seed %d", seed)
          .isEqualTo(
              new ShareStateSummary(stateEpoch, leaderEpoch, startOffset, complete, skipped));
      for (int i = 1; i < opened.ranges().size(); i++) {
        assertThat(opened.ranges().get(i - 1).mergesWith(opened.ranges().get(i)))
            .as("seed %d", seed)
            .isFalse();
      }
    }

    private static void expand(StateRange range, Map<Long, StateRange> into) {
      for (long offset = range.firstOffset(); offset <= range.lastOffset(); offset++) {
        into.put(offset, range.withOffsets(offset, offset));
      }
    }

    private void deliverLate(ShareStateRequest request) {
      switch (request) {
        case ShareStateRequest.Open open when open.leaderEpoch() == leaderEpoch -> {
          send(open);
          openAndCompare(); // The late copy fences the live writer, which opens the state again.
        }
        case ShareStateRequest.Write old when bug == Bug.DUPLICATES_ARE_APPLIED ->
            send(
                new ShareStateRequest.Write(
                    KEY,
                    old.leaderEpoch(),
                    old.stateEpoch(),
                    old.writerEpoch(),
                    ++sequence,
                    old.startOffset(),
                    old.ranges(),
                    old.skipped(),
                    false));
        case ShareStateRequest.Replace old when bug == Bug.LATE_RESETS_ARE_APPLIED ->
            send(new ShareStateRequest.Replace(KEY, ++stateEpoch, old.startOffset(), false, 0));
        default -> send(request);
      }
    }

    /** Retries until the request succeeds and its response is not lost. */
    private ShareStateResponse call(ShareStateRequest request) {
      late.add(request);
      while (true) {
        ShareStateResponse response = send(request);
        assertThat(response.error())
            .as("seed %d: %s", seed, request)
            .isIn(Errors.NONE, Errors.COORDINATOR_NOT_AVAILABLE, Errors.NOT_COORDINATOR);
        if (response.error() == Errors.NONE && random.nextInt(10) > 0) {
          return response;
        }
      }
    }

    private ShareStateResponse send(ShareStateRequest request) {
      long requestId = nextRequestId++;
      now = new Moment(now.monotonicMs() + random.nextInt(300), 0);
      long leaseEndMs = now.monotonicMs() + ShareStateWriter.LEASE_MS;
      perform(machine.handle(requestId, request, now));
      if (!responses.containsKey(requestId)) {
        now = new Moment(machine.wakeAtMs(), 0);
        perform(machine.onTimer(now));
      }
      ShareStateResponse response = Objects.requireNonNull(responses.remove(requestId));
      if (response.error() == Errors.NONE && request instanceof ShareStateRequest.Open open) {
        assertThat(leases.headMap(open.leaderEpoch()).values())
            .as("seed %d: the leases of earlier leaders", seed)
            .allMatch(endMs -> endMs <= now.monotonicMs());
        leases.put(open.leaderEpoch(), leaseEndMs);
      } else if (response.error() == Errors.NONE
          && request instanceof ShareStateRequest.Write write) {
        leases.headMap(write.leaderEpoch()).clear(); // They have ended, or are this leader's own.
        leases.put(write.leaderEpoch(), leaseEndMs);
      }
      return response;
    }

    void perform(Effects effects) {
      effects
          .replies()
          .forEach(
              reply -> responses.put(reply.requestId(), (ShareStateResponse) reply.response()));
      for (Effects.Append append : effects.appends()) {
        Errors error =
            switch (isFaulty ? random.nextInt(20) : -1) {
              case 0 -> Errors.REQUEST_TIMED_OUT;
              case 1 -> Errors.NOT_ENOUGH_REPLICAS;
              case 2 -> Errors.NOT_LEADER_OR_FOLLOWER;
              default -> Errors.NONE;
            };
        int sizeBefore = log.size();
        for (CoordinatorRecord record : append.records()) {
          ShareStateRecord stored = (ShareStateRecord) record;
          log.add(
              new Entry(
                  ShareStateRecordCodec.encodeKey(stored),
                  ShareStateRecordCodec.encodeValue(stored)));
        }
        boolean moves =
            error == Errors.NOT_LEADER_OR_FOLLOWER
                || (error == Errors.REQUEST_TIMED_OUT && random.nextBoolean());
        if (error == Errors.NOT_ENOUGH_REPLICAS || (moves && random.nextBoolean())) {
          log.subList(sizeBefore, log.size()).clear();
        }
        perform(machine.appended(append.appendId(), error, now));
        if (moves) {
          move();
        }
      }
    }

    /** Keeps only the last record of each key among the first records of the log. */
    void compact(int count) {
      Set<ByteBuffer> seen = new HashSet<>();
      for (int i = count - 1; i >= 0; i--) {
        ByteBuffer key = log.get(i).key();
        if (bug == Bug.UPDATES_SHARE_A_KEY && key.getShort(0) == 1) {
          key = key.slice(0, key.limit() - Integer.BYTES);
        }
        if (!seen.add(key)) {
          log.remove(i);
        }
      }
    }

    void move() {
      machine =
          new StoredSharePartition(
              SharePartitionKey.parse(KEY.coordinatorKey()), (_, _) -> isTopicDeleted);
      log.forEach(
          entry -> machine.replay(ShareStateRecordCodec.decode(entry.key(), entry.value())));
      machine.resume(now);
    }
  }
}
