package io.milena.share.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.broker.coordinator.Moment;
import io.milena.broker.monitor.share.SkipCounts;
import io.milena.metadata.config.group.EffectiveGroupConfig;
import io.milena.share.Acknowledgement;
import io.milena.share.AcquireLimits;
import io.milena.share.AcquiredRange;
import io.milena.share.DeliveryTerms;
import io.milena.share.LockOwner;
import io.milena.share.SharePartitionKey;
import io.milena.share.partition.SharePartition;
import io.milena.share.partition.StateLimits;
import io.milena.share.partition.StateWrite;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests states that are large enough to be packed. */
@Seeded
class LargeStateTest {

  private static final SharePartitionKey KEY = new SharePartitionKey("g", new Uuid(1, 2), 0);
  private static final LockOwner WORKER = new LockOwner("worker", "");
  private static final long START_MS = 1_800_000_000_000L;
  private static final int DAY_MS = 86_400_000;

  private final Random random = new Random(Seeds.single());

  @Test
  void packedStateEqualsAModelOfEachOffset() {
    StateRange[] model = new StateRange[40_000];
    StateRanges state = new StateRanges(0);
    for (int step = 1; step <= 30_000; step++) {
      int first = random.nextInt(model.length);
      int last = Math.min(model.length - 1, first + random.nextInt(step % 1_000 == 0 ? 900 : 3));
      StateRange change =
          switch (random.nextInt(4)) {
            case 0 ->
                new StateRange(
                    first,
                    last,
                    DeliveryState.AVAILABLE,
                    random.nextInt(1_000),
                    START_MS + random.nextInt());
            case 1 -> new StateRange(first, last, DeliveryState.ARCHIVING, 1, Long.MAX_VALUE);
            default -> new StateRange(first, last, DeliveryState.ACKNOWLEDGED, 0, 0);
          };
      Arrays.fill(model, first, last + 1, change);
      state.apply(step / 10, List.of(change));
      if (step % 3_000 == 0) {
        List<StateRange> expected = merge(model, step / 10, model.length);
        assertThat(state.completeCount())
            .as("seed %d", Seeds.single())
            .isEqualTo(StateRange.completeCount(expected));
        List<StateRange> below = merge(model, step / 10, first);
        assertThat(List.copyOf(state.below(first).toList())).isEqualTo(below);
        assertThat(PackedRanges.of(state.toList()).completeBelow(first))
            .isEqualTo(StateRange.completeCount(below));
        state = throughSnapshot(state);
        assertThat(List.copyOf(state.toList())).isEqualTo(expected);
      }
    }
    assertThat(state.toList()).isInstanceOf(PackedRanges.class);
  }

  private static List<StateRange> merge(StateRange[] model, int from, int to) {
    List<StateRange> ranges = new ArrayList<>();
    for (int offset = from; offset < to; offset++) {
      if (model[offset] != null) {
        StateRange one = model[offset].withOffsets(offset, offset);
        boolean merges = !ranges.isEmpty() && ranges.getLast().mergesWith(one);
        ranges.add(merges ? one.withOffsets(ranges.removeLast().firstOffset(), offset) : one);
      }
    }
    return ranges;
  }

  private static StateRanges throughSnapshot(StateRanges state) {
    var snapshot =
        new ShareStateRecord.Snapshot(
            KEY,
            1,
            new ShareStateRecord.Header(1, 1, 1, 1, 1, true),
            1,
            1,
            state.startOffset(),
            state.toList(),
            SkipCounts.NONE);
    ByteBuffer value = ShareStateRecordCodec.encodeValue(snapshot);
    assertThat(value.remaining()).isLessThan(ShareState.PACKED_BYTES_MAX);
    var read =
        (ShareStateRecord.Snapshot)
            ShareStateRecordCodec.decode(ShareStateRecordCodec.encodeKey(snapshot), value);
    return StateRanges.of(read.startOffset(), read.ranges());
  }

  /** The jobs are delayed by their headers, or by the worker that releases them. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("extended")
  void millionDelayedJobsAmongOthersHoldUpNoDueJob(boolean isReleased) {
    // A negative delay marks a filtered job.
    int[] delaysMs =
        random.ints(3_010_000, -1, 2).map(kind -> kind * (1 + random.nextInt(DAY_MS))).toArray();
    StateRanges state = new StateRanges(0);
    long accepted = 0;
    for (int elapsedMs : new int[] {0, DAY_MS / 10}) {
      accepted += drain(state, delaysMs, isReleased, new Moment(0, START_MS + elapsedMs));
      assertThat(accepted)
          .as("seed %d", Seeds.single())
          .isEqualTo(
              Arrays.stream(delaysMs).filter(each -> each >= 0 && each <= elapsedMs).count());
      state = throughSnapshot(state);
    }
    assertThat(state.toList().size()).isGreaterThan(400_000);
  }

  /**
   * Loads a state, accepts all due jobs within the memory of a default node, and returns their
   * number.
   */
  private static long drain(StateRanges state, int[] delaysMs, boolean isReleased, Moment now) {
    SharePartition partition =
        new SharePartition(
            new ShareState(1, state.startOffset(), state.toList()),
            EffectiveGroupConfig.DEFAULT.share(),
            StateLimits.DEFAULT,
            now);
    List<AcquiredRange> ranges;
    do {
      partition.setMemoryBytesMax(60 << 20);
      while (partition.needsRecords(500) > 0 && partition.cursor() < delaysMs.length) {
        int offset = (int) partition.cursor();
        if (delaysMs[offset] < 0) {
          partition.onFiltered(offset);
        } else {
          partition.onRecord(
              offset,
              0,
              1,
              true,
              new DeliveryTerms(0, isReleased ? 0 : START_MS + delaysMs[offset], 0, ""),
              now);
        }
      }
      ranges = partition.acquire(WORKER, AcquireLimits.of(500, 500, true), now).ranges();
      List<Acknowledgement> decisions =
          ranges.stream()
              .flatMapToLong(
                  range -> LongStream.rangeClosed(range.firstOffset(), range.lastOffset()))
              .mapToObj(offset -> {
                long leftMs = START_MS + delaysMs[(int) offset] - now.wallClockMs();
                return new Acknowledgement(
                    offset,
                    offset,
                    isReleased && leftMs > 0
                        ? Acknowledgement.Type.RELEASE
                        : Acknowledgement.Type.ACCEPT,
                    leftMs,
                    "");
              })
              .toList();
      assertThat(partition.acknowledge(WORKER.id(), decisions, now)).isEmpty();
      StateWrite write = partition.nextWrite(now);
      if (write != null) {
        state.apply(write.startOffset(), write.ranges());
        partition.onWritten(now);
      }
    } while (!ranges.isEmpty());
    return partition.totals().accepted();
  }
}
