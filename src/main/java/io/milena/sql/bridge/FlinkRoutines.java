package io.milena.sql.bridge;

import static java.util.Objects.requireNonNull;

import io.milena.sql.expression.Slot;
import io.milena.sql.function.Aggregator;
import io.milena.sql.model.SqlType;
import io.milena.sql.plan.Routine;
import io.milena.sql.plan.Translation;
import java.util.List;
import java.util.stream.Stream;
import org.apache.flink.table.api.DataTypes;
import org.apache.flink.table.api.bridge.java.StreamTableEnvironment;
import org.apache.flink.table.catalog.DataTypeFactory;
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.functions.AggregateFunction;
import org.apache.flink.table.functions.FunctionContext;
import org.apache.flink.table.functions.ScalarFunction;
import org.apache.flink.table.functions.TableFunction;
import org.apache.flink.table.types.DataType;
import org.apache.flink.table.types.inference.InputTypeStrategies;
import org.apache.flink.table.types.inference.TypeInference;
import org.apache.flink.table.types.inference.TypeStrategies;
import org.jspecify.annotations.Nullable;

/**
 * Makes the routines of a translation available as Flink functions. The nested classes are public
 * only because the code that Flink generates calls them.
 */
public final class FlinkRoutines {

  private FlinkRoutines() {}

  /** Registers the routines, in an order in which each refers only to earlier ones. */
  public static void register(
      StreamTableEnvironment tables, Translation translation, Rejections.Locator rejections) {
    FlinkValues flink = new FlinkValues(translation.version());
    translation
        .routines()
        .forEach((name, routine) -> register(tables, name, routine, flink, rejections));
  }

  private static void register(
      StreamTableEnvironment tables,
      String name,
      Routine routine,
      FlinkValues flink,
      Rejections.Locator rejections) {
    switch (routine) {
      case Routine.Scalar scalar ->
          tables.createTemporarySystemFunction(
              name, new Scalar(flink, rejections, new Opaque<>(scalar)));
      case Routine.Table table ->
          tables.createTemporarySystemFunction(
              name, new Table(flink, rejections, new Opaque<>(table.rows())));
      case Routine.Aggregate aggregate ->
          tables.createTemporarySystemFunction(name, new Aggregate(flink, new Opaque<>(aggregate)));
      case Routine.Operator operator ->
          ProcessorOperator.register(tables, name, operator, flink, rejections);
      case Routine.Skip _ -> tables.createTemporarySystemFunction(name, new Skip(rejections));
    }
  }

  private static TypeInference.Builder signature(
      FlinkValues flink, List<SqlType> arguments, SqlType result) {
    DataType[] types = arguments.stream().map(flink::type).toArray(DataType[]::new);
    return TypeInference.newBuilder()
        .inputTypeStrategy(InputTypeStrategies.explicitSequence(types))
        .outputTypeStrategy(TypeStrategies.explicit(flink.type(result)));
  }

  private static List<SqlType> inputs(Routine.Scalar routine) {
    return Stream.concat(
            routine.inputs().stream().map(Slot::type), routine.origin().key().components().stream())
        .toList();
  }

  /** Calls a {@link Routine.Scalar}. */
  public static final class Scalar extends ScalarFunction {
    private final FlinkValues flink;
    private final Opaque<Rejections.Locator> rejections;
    private final Opaque<Routine.Scalar> routine;
    private transient @Nullable Invocation invocation;

    private Scalar(
        FlinkValues flink, Rejections.Locator rejections, Opaque<Routine.Scalar> routine) {
      this.flink = flink;
      this.rejections = new Opaque<>(rejections);
      this.routine = routine;
    }

    @Override
    public TypeInference getTypeInference(DataTypeFactory factory) {
      return signature(flink, inputs(routine.value), routine.value.type()).build();
    }

    @Override
    public boolean isDeterministic() {
      return routine.value.deterministic();
    }

    /** Folding would turn values into literals, which Flink compiles into Java source code. */
    @Override
    public boolean supportsConstantFolding() {
      return false;
    }

    @Override
    public void open(FunctionContext context) {
      invocation = new Invocation(routine.value, flink, rejections.value.get());
    }

    public @Nullable Object eval(@Nullable Object... arguments) {
      return flink.toFlink(routine.value.type(), requireNonNull(invocation).call(arguments));
    }
  }

  /** Implements {@link Routine.Skip}. */
  public static final class Skip extends ScalarFunction {
    private final Opaque<Rejections.Locator> rejections;

    private Skip(Rejections.Locator rejections) {
      this.rejections = new Opaque<>(rejections);
    }

    /** Flink must neither move nor repeat the call. */
    @Override
    public boolean isDeterministic() {
      return false;
    }

    public boolean eval() {
      rejections.value.get().onNullGroup();
      return false;
    }
  }

  /** Calls a {@link Routine.Table}. */
  public static final class Table extends TableFunction<Object> {
    private final FlinkValues flink;
    private final Opaque<Rejections.Locator> rejections;
    private final Opaque<Routine.Scalar> rows;
    private transient @Nullable Invocation invocation;

    private Table(FlinkValues flink, Rejections.Locator rejections, Opaque<Routine.Scalar> rows) {
      this.flink = flink;
      this.rejections = new Opaque<>(rejections);
      this.rows = rows;
    }

    private SqlType rowType() {
      return ((SqlType.ArrayOf) rows.value.type()).element();
    }

    @Override
    public TypeInference getTypeInference(DataTypeFactory factory) {
      return signature(flink, inputs(rows.value), rowType()).build();
    }

    @Override
    public void open(FunctionContext context) {
      invocation = new Invocation(rows.value, flink, rejections.value.get());
    }

    public void eval(@Nullable Object... arguments) {
      if (requireNonNull(invocation).call(arguments) instanceof List<?> structs) {
        structs.forEach(struct -> collect(flink.toFlink(rowType(), struct)));
      }
    }
  }

  /** Calls a {@link Routine.Aggregate}. */
  public static final class Aggregate extends AggregateFunction<Object, Accumulator> {
    private final FlinkValues flink;
    private final Opaque<Routine.Aggregate> routine;
    private final Opaque<SqlType> stateType;
    private final Opaque<SqlType> resultType;

    private Aggregate(FlinkValues flink, Opaque<Routine.Aggregate> routine) {
      this.flink = flink;
      this.routine = routine;
      this.stateType = new Opaque<>(aggregator().stateType());
      this.resultType = new Opaque<>(aggregator().resultType());
    }

    private Aggregator aggregator() {
      return routine.value.aggregator();
    }

    @Override
    public TypeInference getTypeInference(DataTypeFactory factory) {
      DataType state =
          flink.type(new SqlType.Struct(List.of(new SqlType.Field("value", stateType.value))));
      DataType accumulator =
          DataTypes.STRUCTURED(Accumulator.class, DataTypes.FIELD("state", state));
      return signature(flink, List.of(routine.value.input()), resultType.value)
          .accumulatorTypeStrategy(TypeStrategies.explicit(accumulator))
          .build();
    }

    @Override
    public Accumulator createAccumulator() {
      return new Accumulator();
    }

    public void accumulate(Accumulator accumulator, @Nullable Object argument) {
      Object input = flink.fromFlink(routine.value.input(), argument);
      if (input != null) {
        accumulator.value = aggregator().add(accumulator.decode(flink, stateType.value), input);
      }
    }

    public void retract(Accumulator accumulator, @Nullable Object argument) {
      Object input = flink.fromFlink(routine.value.input(), argument);
      Object state = accumulator.decode(flink, stateType.value);
      if (input != null && state != null) {
        accumulator.value = ((Aggregator.Retractable) aggregator()).remove(state, input);
      }
    }

    public void merge(Accumulator accumulator, Iterable<Accumulator> others) {
      for (Accumulator other : others) {
        Object first = accumulator.decode(flink, stateType.value);
        Object second = other.copy(flink, stateType.value);
        accumulator.value =
            first == null ? second : second == null ? first : aggregator().merge(first, second);
      }
    }

    @Override
    public @Nullable Object getValue(Accumulator accumulator) {
      return flink.toFlink(
          resultType.value, aggregator().result(accumulator.decode(flink, stateType.value)));
    }
  }

  /**
   * The state of an aggregator. Flink stores it through the property {@code state}. It is converted
   * only then, so that a batch job does not convert it for each row.
   */
  public static final class Accumulator {
    private @Nullable RowData state;
    private @Nullable SqlType decodedType;
    private @Nullable FlinkValues decoder;
    private @Nullable Object value;

    public @Nullable RowData getState() {
      return decodedType == null
          ? state
          : GenericRowData.of(requireNonNull(decoder).toFlink(decodedType, value));
    }

    public void setState(@Nullable RowData state) {
      this.state = state;
      decodedType = null;
    }

    private @Nullable Object decode(FlinkValues flink, SqlType type) {
      if (decodedType == null) {
        value = copy(flink, type);
        decoder = flink;
        decodedType = type;
      }
      return value;
    }

    private @Nullable Object copy(FlinkValues flink, SqlType type) {
      RowData row = getState();
      return row == null ? null : flink.field(type, row, 0);
    }
  }
}
