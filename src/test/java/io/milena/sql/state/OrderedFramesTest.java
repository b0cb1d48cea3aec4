package io.milena.sql.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.sql.function.Lag;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.state.OrderedFrames.Frame;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Each row has its time and a name, and gets the name of the previous row in its frame. */
class OrderedFramesTest {
  private static final long GRACE_MS = 5;

  private final TestContext context = new TestContext(0);
  private final Lag lag = new Lag(Primitive.STRING, 1);

  private OrderedFrames frames(boolean isRange, Long preceding) {
    SqlType input = lag.stateType().components().getFirst();
    return new OrderedFrames(
        List.of(Primitive.BIGINT, Primitive.STRING),
        List.of(input),
        2,
        List.of(new Frame(lag, isRange, preceding)),
        GRACE_MS);
  }

  private void add(OrderedFrames frames, long time, String name, long streamTime) {
    frames.process(List.of(time, name, List.of(name)), streamTime, context);
  }

  @Test
  void rowsAreEmittedInOrderWhateverTheirArrival() {
    OrderedFrames frames = frames(false, null);
    add(frames, 12, "d", 12);
    add(frames, 10, "b", 12);
    add(frames, 10, "a", 12);

    context.advance(frames, 12);
    assertThat(context.rows).containsExactly(Arrays.asList(10L, "a", null), List.of(10L, "b", "a"));

    add(frames, 12, "c", 12);
    context.advance(frames, 13);
    assertThat(context.rows).endsWith(List.of(12L, "c", "b"), List.of(12L, "d", "c"));
  }

  @Test
  void aRangeIncludesItsStartAndItsStateExpires() {
    OrderedFrames frames = frames(true, 10L);
    add(frames, 0, "a", 0);
    add(frames, 10, "b", 10);
    add(frames, 21, "c", 21);

    context.advance(frames, 32);

    assertThat(context.rows)
        .containsExactly(
            Arrays.asList(0L, "a", null), List.of(10L, "b", "a"), Arrays.asList(21L, "c", null));
    assertThat(context.state).isEmpty();
  }

  @Test
  void aLateRowIsDroppedAndReportedUnlessItsScanHasDoneSo() {
    OrderedFrames frames = frames(false, 1L);
    add(frames, 1, "late in its partition", 2 + GRACE_MS);
    context.advance(frames, 10);
    add(frames, 9, "of an idle partition", 9);
    context.advance(frames, 20);

    assertThat(context.rows).isEmpty();
    assertThat(context.expiredRows).isOne();
  }
}
