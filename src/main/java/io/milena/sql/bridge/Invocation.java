package io.milena.sql.bridge;

import io.milena.sql.expression.Slot;
import io.milena.sql.plan.Routine;
import io.milena.sql.plan.RowCounters;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Evaluates an expression for the rows of one task, and counts its errors. */
final class Invocation {
  private static final Logger LOG = LoggerFactory.getLogger(Invocation.class);

  private final Routine.Scalar routine;
  private final @Nullable Object[] frame;
  private final RowCounters counters;
  private long errors;

  Invocation(Routine.Scalar routine, RowCounters counters) {
    this.routine = routine;
    this.counters = counters;
    this.frame = Slot.newFrame(routine.inputs(), this::report);
  }

  @Nullable Object call(@Nullable Object[] arguments) {
    List<Slot> inputs = routine.inputs();
    for (int i = 0; i < arguments.length; i++) {
      frame[inputs.get(i).index()] = FlinkValues.fromFlink(inputs.get(i).type(), arguments[i]);
    }
    return routine.evaluator().evaluate(frame);
  }

  /** Logs the errors 1, 2, 4, 8 and so on. Their messages can contain data, so they are omitted. */
  private void report(Throwable error) {
    counters.onError(error);
    errors++;
    if (Long.bitCount(errors) == 1) {
      LOG.info(
          "Errors in an expression of the columns {} have made {} values NULL: {}",
          routine.inputs().stream().map(Slot::name).toList(),
          errors,
          error.getClass().getSimpleName());
    }
  }
}
