package io.milena.sql.bridge;

import io.milena.sql.expression.Slot;
import io.milena.sql.plan.Routine;
import java.util.List;
import org.apache.flink.metrics.Counter;
import org.apache.flink.table.functions.FunctionContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Evaluates an expression for the rows of one task, and counts the rows that it is invalid for. */
final class Invocation {
  private static final Logger LOG = LoggerFactory.getLogger(Invocation.class);

  private final Routine.Scalar routine;
  private final @Nullable Object[] frame;
  private final Counter errors;

  Invocation(String name, Routine.Scalar routine, FunctionContext context) {
    this.routine = routine;
    this.frame = routine.newFrame();
    this.errors = context.getMetricGroup().addGroup(name).counter(FlinkRoutines.ERRORS_METRIC);
  }

  @Nullable Object call(@Nullable Object[] arguments) {
    List<Slot> inputs = routine.inputs();
    for (int i = 0; i < arguments.length; i++) {
      frame[inputs.get(i).index()] = FlinkValues.fromFlink(inputs.get(i).type(), arguments[i]);
    }
    return routine.evaluate(frame, this::report);
  }

  /** Logs the errors 1, 2, 4, 8 and so on. Their messages can contain data, so they are omitted. */
  private void report(Throwable error) {
    errors.inc();
    if (Long.bitCount(errors.getCount()) == 1) {
      LOG.info(
          "An expression of the columns {} was invalid for {} rows, and is NULL in them: {}",
          routine.inputs().stream().map(Slot::name).toList(),
          errors.getCount(),
          error.getClass().getSimpleName());
    }
  }
}
