package io.milena.sql.bridge;

import static java.util.Objects.requireNonNull;

import io.milena.sql.expression.Types;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.plan.PlanVersion;
import io.milena.sql.plan.Routine;
import io.milena.sql.state.Horizon;
import io.milena.sql.state.Processor;
import java.io.Serializable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.apache.flink.api.common.state.ListState;
import org.apache.flink.api.common.state.ListStateDescriptor;
import org.apache.flink.api.common.state.MapState;
import org.apache.flink.api.common.state.MapStateDescriptor;
import org.apache.flink.api.common.state.OperatorStateStore;
import org.apache.flink.api.common.typeutils.base.LongSerializer;
import org.apache.flink.api.java.functions.KeySelector;
import org.apache.flink.runtime.state.StateInitializationContext;
import org.apache.flink.runtime.state.StateSnapshotContext;
import org.apache.flink.runtime.state.VoidNamespace;
import org.apache.flink.runtime.state.VoidNamespaceSerializer;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.operators.AbstractStreamOperator;
import org.apache.flink.streaming.api.operators.InternalTimer;
import org.apache.flink.streaming.api.operators.InternalTimerService;
import org.apache.flink.streaming.api.operators.OneInputStreamOperator;
import org.apache.flink.streaming.api.operators.Triggerable;
import org.apache.flink.streaming.api.watermark.Watermark;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;
import org.apache.flink.table.api.Schema;
import org.apache.flink.table.api.bridge.java.StreamTableEnvironment;
import org.apache.flink.table.connector.ChangelogMode;
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.runtime.typeutils.InternalTypeInfo;
import org.apache.flink.table.runtime.typeutils.RowDataSerializer;
import org.apache.flink.table.types.DataType;
import org.apache.flink.table.types.logical.RowType;
import org.apache.flink.types.Row;
import org.apache.flink.types.RowKind;
import org.apache.flink.util.FlinkRuntimeException;
import org.apache.flink.util.function.ThrowingRunnable;
import org.jspecify.annotations.Nullable;

/** Runs a {@link Processor} on Flink's keyed state. Its timers follow the {@link Horizon}. */
final class ProcessorOperator extends AbstractStreamOperator<RowData>
    implements OneInputStreamOperator<RowData, RowData>, Triggerable<RowData, VoidNamespace> {

  /** Timers are rounded up to this, so that a key has few of them. */
  private static final long TIMER_RESOLUTION_MS = Duration.ofHours(1).toMillis();

  private final Opaque<Routine.Operator> routine;
  private final FlinkValues flink;
  private final Opaque<Rejections.Locator> rejections;
  private transient @Nullable ListState<Long> savedHorizon;
  private transient @Nullable Keyed context;

  private ProcessorOperator(
      Opaque<Routine.Operator> routine, FlinkValues flink, Rejections.Locator rejections) {
    this.flink = flink;
    this.rejections = new Opaque<>(rejections);
    this.routine = routine;
  }

  /** Registers the result of an operator as a view. */
  @SuppressWarnings("unchecked") // Flink also accepts its internal rows as a changelog.
  static void register(
      StreamTableEnvironment tables,
      String name,
      Routine.Operator routine,
      FlinkValues flink,
      Rejections.Locator rejections) {
    Opaque<Routine.Operator> opaque = new Opaque<>(routine);
    DataType input = flink.type(Types.tuple(inputTypes(routine)));
    DataStream<?> results =
        tables
            .<RowData>toDataStream(tables.sqlQuery(routine.sql()), input)
            .keyBy(
                new Key(new Opaque<>(new BinaryRows(flink, routine.keys()))),
                typeInfo(flink, routine.keys()))
            .transform(
                name,
                typeInfo(flink, outputTypes(routine)),
                new ProcessorOperator(opaque, flink, rejections))
            .uid(routine.processor().getClass().getSimpleName() + " " + name);
    tables.createTemporaryView(
        name,
        tables.fromChangelogStream(
            (DataStream<Row>) results,
            Schema.derived(),
            routine.updating() ? ChangelogMode.all() : ChangelogMode.insertOnly()));
  }

  private static List<SqlType> inputTypes(Routine.Operator routine) {
    return Stream.of(routine.keys(), List.<SqlType>of(Primitive.BIGINT), routine.inputs())
        .flatMap(List::stream)
        .toList();
  }

  private static List<SqlType> outputTypes(Routine.Operator routine) {
    return Stream.concat(routine.keys().stream(), routine.results().stream()).toList();
  }

  private static InternalTypeInfo<RowData> typeInfo(FlinkValues flink, List<SqlType> types) {
    return InternalTypeInfo.of((RowType) flink.type(Types.tuple(types)).getLogicalType());
  }

  @Override
  public void initializeState(StateInitializationContext initialization) throws Exception {
    OperatorStateStore store = initialization.getOperatorStateStore();
    ListStateDescriptor<Long> name = new ListStateDescriptor<>("horizon", LongSerializer.INSTANCE);
    // After a change of the parallelism, a task can have the keys of any earlier one.
    savedHorizon =
        flink.version() == PlanVersion.V2
            ? store.getListState(name)
            : store.getUnionListState(name);
  }

  @Override
  public void open() throws Exception {
    long time = 0;
    for (long saved : requireNonNull(savedHorizon).get()) {
      time = Math.max(time, saved);
    }
    context = new Keyed(new Horizon(time));
  }

  @Override
  public void snapshotState(StateSnapshotContext snapshot) throws Exception {
    requireNonNull(savedHorizon).update(List.of(requireNonNull(context).horizon()));
  }

  @Override
  public void processElement(StreamRecord<RowData> element) throws Exception {
    Keyed keyed = requireNonNull(context);
    List<@Nullable Object> row = flink.fromRow(keyed.inputTypes, element.getValue());
    int keys = routine.value.keys().size();
    long streamTime = (Long) requireNonNull(row.get(keys));
    keyed.key = row.subList(0, keys);
    keyed.input = element;
    routine.value.processor().process(row.subList(keys + 1, row.size()), streamTime, keyed);
    if (!followsWatermarks()
        && keyed.horizon.onRow(
            keyed.lowest(streamTime), getProcessingTimeService().getCurrentProcessingTime())) {
      getTimeServiceManager().orElseThrow().advanceWatermark(new Watermark(keyed.horizon()));
    }
  }

  private boolean followsWatermarks() {
    return routine.value.processor().followsWatermarks();
  }

  /** The watermarks of an earlier join must not expire the state of other processors. */
  @Override
  public void processWatermark(Watermark watermark) throws Exception {
    if (followsWatermarks()) {
      Horizon horizon = requireNonNull(context).horizon;
      horizon.advanceTo(watermark.getTimestamp() + 1);
      getTimeServiceManager().orElseThrow().advanceWatermark(new Watermark(horizon.time()));
    }
  }

  @Override
  public void onEventTime(InternalTimer<RowData, VoidNamespace> timer) {
    Keyed keyed = requireNonNull(context);
    keyed.key = flink.fromRow(routine.value.keys(), timer.getKey());
    keyed.input = null;
    keyed.expiredTime = timer.getTimestamp();
    routine.value.processor().expire(keyed);
  }

  @Override
  public void onProcessingTime(InternalTimer<RowData, VoidNamespace> timer) {}

  /** Converts values to binary rows, which are equal if their values are. */
  private static final class BinaryRows implements Serializable {
    private final List<SqlType> types;
    private final FlinkValues flink;
    private final RowDataSerializer serializer;

    BinaryRows(FlinkValues flink, List<SqlType> types) {
      this.flink = flink;
      this.types = types;
      this.serializer = typeInfo(flink, types).toRowSerializer();
    }

    RowData of(List<? extends @Nullable Object> values) {
      return serializer.toBinaryRow(flink.toRow(types, values)).copy();
    }
  }

  private static final class Key implements KeySelector<RowData, RowData> {
    private final Opaque<BinaryRows> keys;

    Key(Opaque<BinaryRows> keys) {
      this.keys = keys;
    }

    @Override
    public RowData getKey(RowData row) {
      return keys.value.of(keys.value.flink.fromRow(keys.value.types, row));
    }
  }

  private final class Keyed implements Processor.Context {
    private final List<SqlType> inputTypes = inputTypes(routine.value);
    private final List<SqlType> outputTypes = outputTypes(routine.value);
    private final SqlType.MapOf type = routine.value.processor().stateType();
    private final BinaryRows names = new BinaryRows(flink, List.of(type.key()));
    private final Horizon horizon;

    /** The job, or null if this task gets all rows of the operator. */
    private final @Nullable Rejections job =
        getRuntimeContext().getTaskInfo().getNumberOfParallelSubtasks() > 1
            ? rejections.value.get()
            : null;

    private final MapState<RowData, RowData> state;
    private final InternalTimerService<VoidNamespace> timers;
    private List<@Nullable Object> key = List.of();
    private @Nullable StreamRecord<RowData> input;
    private long expiredTime;

    Keyed(Horizon horizon) {
      this.horizon = horizon;
      this.state =
          getRuntimeContext()
              .getMapState(
                  new MapStateDescriptor<>(
                      "entries",
                      typeInfo(flink, List.of(type.key())),
                      typeInfo(flink, List.of(type.value()))));
      this.timers =
          getInternalTimerService(
              "expiration", VoidNamespaceSerializer.INSTANCE, ProcessorOperator.this);
    }

    /** A partition that is behind holds back the horizon, even if its rows go to other tasks. */
    long lowest(long streamTime) {
      return job == null ? streamTime : Math.min(streamTime, job.lowestStreamTime());
    }

    @Override
    public List<@Nullable Object> key() {
      return key;
    }

    @Override
    public void onError(Throwable error) {
      rejections.value.get().onError(error, "the join condition", rejected());
    }

    @Override
    public void onExpired() {
      rejections.value.get().onExpired(rejected());
    }

    private ComputedRow rejected() {
      return new ComputedRow(
          Types.tuple(routine.value.keys()), key, Types.tuple(inputTypes), inputValues());
    }

    private List<?> inputValues() {
      return flink.fromRow(inputTypes, requireNonNull(input).getValue());
    }

    @Override
    public long horizon() {
      return horizon.time();
    }

    @Override
    public @Nullable Object get(Object name) {
      RowData value = unchecked(() -> state.get(names.of(List.of(name))));
      return value == null ? null : flink.field(type.value(), value, 0);
    }

    @Override
    public Map<Object, Object> entries() {
      Map<Object, Object> entries = new LinkedHashMap<>();
      for (Map.Entry<RowData, RowData> entry : unchecked(state::entries)) {
        entries.put(
            requireNonNull(flink.field(type.key(), entry.getKey(), 0)),
            requireNonNull(flink.field(type.value(), entry.getValue(), 0)));
      }
      return entries;
    }

    @Override
    public void put(Object name, Object value) {
      RowData row = GenericRowData.of(flink.toFlink(type.value(), value));
      ThrowingRunnable.unchecked(() -> state.put(names.of(List.of(name)), row)).run();
    }

    @Override
    public void remove(Object name) {
      ThrowingRunnable.unchecked(() -> state.remove(names.of(List.of(name)))).run();
    }

    @Override
    public void clear() {
      state.clear();
    }

    @Override
    public void expireAt(long time) {
      long resolution = followsWatermarks() ? 1 : TIMER_RESOLUTION_MS;
      timers.registerEventTimeTimer(
          VoidNamespace.INSTANCE, Math.ceilDiv(time, resolution) * resolution);
    }

    @Override
    public long expiredTime() {
      return expiredTime;
    }

    @Override
    public void emit(List<@Nullable Object> values) {
      collect(RowKind.INSERT, values);
    }

    @Override
    public void retract(List<@Nullable Object> values) {
      collect(RowKind.DELETE, values);
    }

    private void collect(RowKind kind, List<@Nullable Object> values) {
      List<@Nullable Object> all = new ArrayList<>(key);
      all.addAll(values);
      GenericRowData row = flink.toRow(outputTypes, all);
      row.setRowKind(kind);
      output.collect(input == null ? new StreamRecord<>(row) : input.copy(row));
    }

    private static <T> T unchecked(Callable<T> access) {
      try {
        return access.call();
      } catch (Exception e) {
        throw new FlinkRuntimeException("The state cannot be read", e);
      }
    }
  }
}
