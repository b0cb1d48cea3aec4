package io.milena.sql.bridge;

import io.milena.sql.expression.Slot;
import io.milena.sql.model.SqlType;
import io.milena.sql.plan.Routine;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Evaluates an expression for the rows of one task, and reports its errors. */
final class Invocation {
  private final Routine.Scalar routine;
  private final FlinkValues flink;
  private final Rejections rejections;
  private final List<Throwable> errors = new ArrayList<>();
  private final @Nullable Object[] frame;

  Invocation(Routine.Scalar routine, FlinkValues flink, Rejections rejections) {
    this.routine = routine;
    this.flink = flink;
    this.rejections = rejections;
    this.frame = Slot.newFrame(routine.inputs(), errors::add);
  }

  @Nullable Object call(@Nullable Object[] arguments) {
    List<Slot> inputs = routine.inputs();
    for (int i = 0; i < inputs.size(); i++) {
      frame[inputs.get(i).index()] = flink.fromFlink(inputs.get(i).type(), arguments[i]);
    }
    Object result = routine.evaluator().evaluate(frame);
    if (!errors.isEmpty()) {
      report(arguments);
    }
    return result;
  }

  /**
   * Runs after the evaluation, because an enclosing function would catch the failure of the job.
   */
  private void report(@Nullable Object[] arguments) {
    List<Slot> inputs = routine.inputs();
    Throwable first = errors.getFirst();
    errors.clear();
    Routine.Origin origin = routine.origin();
    List<@Nullable Object> key = new ArrayList<>();
    for (SqlType type : origin.key().components()) {
      key.add(flink.fromFlink(type, arguments[inputs.size() + key.size()]));
    }
    rejections.onError(
        first,
        origin.expression(),
        new ComputedRow(
            origin.key(),
            key,
            origin.inputs(),
            inputs.stream().map(slot -> frame[slot.index()]).toList()));
  }
}
