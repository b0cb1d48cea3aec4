package io.milena.sql.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.sql.expression.Slot;
import io.milena.sql.model.SqlType.Primitive;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class EagerJoinTest {
  private static final EagerJoin LEFT_JOIN =
      new EagerJoin(side(1, true), side(2, false), frame -> !"other".equals(frame[2]), 20, 10);

  private static EagerJoin.Side side(int index, boolean isOuter) {
    return new EagerJoin.Side(List.of(new Slot(index, "V", Primitive.STRING)), isOuter);
  }

  private static void left(TestContext context, long time, String value) {
    LEFT_JOIN.process(Arrays.asList(time, List.of(value), null), time, context);
  }

  private static void right(TestContext context, long time, String value) {
    LEFT_JOIN.process(Arrays.asList(time, null, List.of(value)), time, context);
  }

  @Test
  void emitsARowWithoutAMatchOnlyIfItHasNoneWhenItArrives() {
    TestContext context = new TestContext("key");
    right(context, 1, "other");
    left(context, 1, "a");
    right(context, 1, "x");
    left(context, 1, "b");

    assertThat(context.rows).hasToString("[[a, null], [a, x], [b, x]]");
  }

  @Test
  void aNullKeyMatchesNothing() {
    TestContext context = new TestContext((Object) null);
    right(context, 1, "x");
    left(context, 1, "a");

    assertThat(context.rows).hasToString("[[a, null]]");
  }

  @Test
  void dropsARowWhoseMatchesMayHaveExpired() {
    TestContext context = new TestContext("key");
    right(context, 1, "x");
    right(context, 2, "y");
    context.advance(LEFT_JOIN, 21);
    left(context, 10, "late");

    assertThat(context.rows).isEmpty();
    assertThat(context.state).hasSize(1);
  }
}
