package io.milena.sql.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.sql.catalog.Rebuild.Phase;
import io.milena.sql.kafka.TableDiff;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.IntPredicate;
import org.apache.kafka.common.utils.Utils;

/**
 * Rebuilds a table of sums while its source grows. Before and after each effect, the jobs advance,
 * a user may abandon the rebuild, the effect may fail, and the server may be killed. A takeover is
 * the same as a kill, because only the stored phase, the checkpoints and the topics survive either.
 */
final class RebuildSimulation implements RebuildSteps.Effects {

  /** A wrong effect, which the invariants must detect. */
  enum Bug {
    NONE,
    ASSUMES_A_SAVEPOINT,
    WRITES_NO_TOMBSTONES,
    NEVER_WAITS_FOR_THE_PREDECESSOR
  }

  private static final int PARTITIONS = 3;

  private record Event(String key, int amount) {}

  private record Change(String key, Integer sum) {}

  private static final class Interruption extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  /** A job that commits each transaction some time after its checkpoint, as Flink does. */
  private final class Job {
    private final IntPredicate filter;
    private boolean isRunning;
    private int position;
    private int checkpointed;
    private int committed;
    private List<Change> output;

    Job(IntPredicate filter) {
      this.filter = filter;
    }

    /** Only a new job completes the last checkpoint's transaction, or repeats it if it expired. */
    void start(List<Change> topic) {
      if (!isRunning) {
        if (random.nextBoolean()) {
          commit();
        }
        position = checkpointed = committed;
        output = topic;
        isRunning = true;
      }
    }

    void tick() {
      if (isRunning) {
        switch (random.nextInt(3)) {
          case 0 -> position = Math.min(source.size(), position + random.nextInt(8));
          case 1 -> checkpointed = checkpointed == committed ? position : checkpointed;
          default -> commit();
        }
      }
    }

    void commit() {
      for (; committed < checkpointed; committed++) {
        Event event = source.get(committed);
        if (filter.test(event.amount())) {
          output.add(new Change(event.key(), result(committed + 1).get(event.key())));
        }
      }
    }

    void flush(int end) {
      checkpointed = position = Math.max(position, end);
      commit();
    }

    /** Returns whether the savepoint has succeeded. */
    boolean stop() {
      isRunning = false;
      if (hasFault(4)) {
        return false;
      }
      flush(position);
      return true;
    }

    Map<String, Integer> result(int end) {
      Map<String, Integer> sums = new HashMap<>();
      for (Event event : source.subList(0, end)) {
        if (filter.test(event.amount())) {
          sums.merge(event.key(), event.amount(), (a, b) -> a + b == 0 ? null : a + b);
        }
      }
      return sums;
    }
  }

  private final Random random;
  private final Bug bug;
  private final List<Event> source = new ArrayList<>();
  private final List<Change> table = new ArrayList<>();
  private final List<Change> staging = new ArrayList<>();
  private final Job old = new Job(amount -> amount != 3);
  private final Job rebuilt = new Job(amount -> Math.abs(amount) > 1);
  private final boolean abandons;
  private Phase phase = Phase.BUILDING;
  private Phase advancing;
  private boolean hasPredecessor = true;
  private boolean hasQuery = true;
  private boolean hasStaging = true;
  private boolean isPublished;
  private boolean isSuspended;
  private boolean hasFaults = true;

  RebuildSimulation(long seed, Bug bug) {
    this.random = new Random(seed * 0x9E3779B97F4A7C15L);
    this.bug = bug;
    this.abandons = random.nextInt(4) == 0;
  }

  void run() throws IOException, InterruptedException {
    for (int i = 0; i < 30; i++) {
      produce();
    }
    old.start(table);
    old.flush(source.size());
    for (int step = 0; hasQuery && phase != Phase.DONE; step++) {
      assertThat(step).as("the rebuild ends once the faults do").isLessThan(220);
      hasFaults = step < 200;
      try {
        reconcile();
        advancing = phase;
        RebuildSteps.advance(phase, this);
      } catch (Interruption _) {
        // The next step begins with what is stored.
      }
    }
    produce();
    reconcile();
    assertThat(hasStaging).isFalse();
    assertThat(isPublished).isEqualTo(hasQuery);
    assertThat(hasQuery && hasPredecessor).isFalse();
    if (hasQuery || hasPredecessor) {
      Job writer = hasQuery ? rebuilt : old;
      writer.flush(source.size());
      assertThat(rows(table)).isEqualTo(writer.result(source.size()));
    }
  }

  private boolean hasFault(int oneIn) {
    return hasFaults && random.nextInt(oneIn) == 0;
  }

  private void produce() {
    source.add(
        new Event(
            "k" + random.nextInt(20), (1 + random.nextInt(3)) * (random.nextBoolean() ? 1 : -1)));
  }

  private void reconcile() {
    if (hasPredecessor) {
      old.start(table);
    }
    if (hasQuery && List.of(Phase.BUILDING, Phase.FINISHING, Phase.DONE).contains(phase)) {
      isSuspended = false;
      rebuilt.start(phase == Phase.DONE ? table : staging);
    } else if (rebuilt.isRunning) {
      isSuspended = rebuilt.stop();
    }
  }

  /** Lets time pass, in which anything can happen. */
  private void pause() {
    for (int i = random.nextInt(4); i > 0; i--) {
      produce();
      old.tick();
      rebuilt.tick();
    }
    if (phase == Phase.BUILDING) {
      assertThat(rows(table)).isEqualTo(old.result(old.committed));
    }
    if (abandons && hasFault(15) && RebuildSteps.canAbandon(phase)) {
      phase = Phase.ABANDONED;
      reconcile();
    }
    if (hasFault(15)) {
      old.isRunning = rebuilt.isRunning = isSuspended = false;
      throw new Interruption();
    } else if (hasFault(15)) {
      throw new Interruption();
    }
  }

  private void perform(Runnable effect) {
    pause();
    effect.run();
    pause();
  }

  private static Map<String, Integer> rows(List<Change> topic) {
    Map<String, Integer> rows = new HashMap<>();
    topic.forEach(change -> rows.compute(change.key(), (_, _) -> change.sum()));
    return rows;
  }

  @Override
  public boolean catchUp(Duration timeout) {
    if (bug == Bug.NEVER_WAITS_FOR_THE_PREDECESSOR && advancing == Phase.FINISHING) {
      return true;
    }
    int end = source.size();
    pause();
    boolean isInTime = rebuilt.isRunning && !hasFault(3);
    if (isInTime) {
      rebuilt.flush(end);
    }
    pause();
    return isInTime;
  }

  @Override
  public void retirePredecessor() {
    perform(() -> {
      if (old.isRunning) {
        old.stop();
      }
      hasPredecessor = false;
    });
  }

  @Override
  public boolean isSuspended() {
    return isSuspended || bug == Bug.ASSUMES_A_SAVEPOINT;
  }

  @Override
  public void copy() {
    assertThat(hasStaging).isTrue();
    assertThat(rebuilt.committed)
        .as("the table never goes back")
        .isGreaterThanOrEqualTo(old.committed);
    TableDiff diff = new TableDiff(sortedBytes(), PARTITIONS);
    staging.forEach(row -> diff.addWanted(Utils.utf8(row.key()), 0, bytes(row.sum())));
    table.forEach(
        row -> diff.addExisting(partition(row.key()), Utils.utf8(row.key()), 0, bytes(row.sum())));
    diff.forEachWrite(write -> {
      // Without transactions, any part of a copy can remain.
      if (hasFault(8)) {
        pause();
      }
      Change change =
          new Change(
              Utils.utf8(write.key()),
              write.value() == null ? null : Integer.valueOf(Utils.utf8(write.value())));
      assertThat(write.partition()).isEqualTo(partition(change.key()));
      assertThat(change.sum())
          .as("only changes are written")
          .isNotEqualTo(rows(table).get(change.key()));
      if (change.sum() != null || bug != Bug.WRITES_NO_TOMBSTONES) {
        table.add(change);
      }
    });
    pause();
  }

  private static int partition(String key) {
    return Utils.toPositive(Utils.murmur2(Utils.utf8(key))) % PARTITIONS;
  }

  private static byte[] bytes(Integer sum) {
    return sum == null ? null : Utils.utf8(sum.toString());
  }

  static TableDiff.SortedBytes sortedBytes() {
    Map<byte[], byte[]> map = new TreeMap<>(Arrays::compareUnsigned);
    return new TableDiff.SortedBytes() {
      @Override
      public void put(byte[] key, byte[] value) {
        map.compute(key, (_, _) -> value);
      }

      @Override
      public void forEach(BiConsumer<byte[], byte[]> action) {
        map.forEach(action);
      }
    };
  }

  @Override
  public void publish() {
    perform(() -> isPublished = true);
  }

  @Override
  public void deleteStaging() {
    assertThat(rebuilt.isRunning).as("a job would create the topic again").isFalse();
    perform(() -> hasStaging = false);
  }

  @Override
  public void terminate() {
    perform(() -> hasQuery = false);
  }

  @Override
  public void store(Phase next) {
    perform(() -> phase = phase == advancing ? next : phase);
    reconcile();
  }
}
