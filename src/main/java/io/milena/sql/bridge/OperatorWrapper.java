package io.milena.sql.bridge;

import org.apache.flink.metrics.groups.OperatorMetricGroup;
import org.apache.flink.runtime.checkpoint.CheckpointOptions;
import org.apache.flink.runtime.event.WatermarkEvent;
import org.apache.flink.runtime.jobgraph.OperatorID;
import org.apache.flink.runtime.state.CheckpointStreamFactory;
import org.apache.flink.streaming.api.graph.StreamGraph;
import org.apache.flink.streaming.api.graph.StreamNode;
import org.apache.flink.streaming.api.operators.AbstractStreamOperatorFactory;
import org.apache.flink.streaming.api.operators.KeyContextHandler;
import org.apache.flink.streaming.api.operators.OneInputStreamOperator;
import org.apache.flink.streaming.api.operators.OperatorSnapshotFutures;
import org.apache.flink.streaming.api.operators.Output;
import org.apache.flink.streaming.api.operators.ProcessOperator;
import org.apache.flink.streaming.api.operators.SimpleOperatorFactory;
import org.apache.flink.streaming.api.operators.StreamOperator;
import org.apache.flink.streaming.api.operators.StreamOperatorFactory;
import org.apache.flink.streaming.api.operators.StreamOperatorFactoryUtil;
import org.apache.flink.streaming.api.operators.StreamOperatorParameters;
import org.apache.flink.streaming.api.operators.StreamTaskStateInitializer;
import org.apache.flink.streaming.api.operators.TwoInputStreamOperator;
import org.apache.flink.streaming.api.watermark.Watermark;
import org.apache.flink.streaming.runtime.streamrecord.LatencyMarker;
import org.apache.flink.streaming.runtime.streamrecord.RecordAttributes;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;
import org.apache.flink.streaming.runtime.tasks.StreamTask;
import org.apache.flink.streaming.runtime.watermarkstatus.WatermarkStatus;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.data.util.RowDataUtil;
import org.apache.flink.table.runtime.operators.CodeGenOperatorFactory;
import org.apache.flink.table.runtime.operators.join.lookup.LookupJoinRunner;
import org.apache.flink.table.runtime.operators.join.stream.StreamingJoinOperator;
import org.apache.flink.table.runtime.operators.sink.OutputConversionOperator;
import org.apache.flink.table.runtime.operators.source.InputConversionOperator;
import org.apache.flink.util.OutputTag;

/**
 * Adds two behaviors to Flink's operators, and changes neither their IDs nor their state.
 *
 * <p>An operator without state emits nothing for a {@link CurrentRow} that it has rejected.
 * Expressions are deterministic, so it also rejects the retraction of that row.
 *
 * <p>The output has the record timestamp of the input, so that each change reaches the sink with
 * the time of the record that has caused it. A column cannot carry that time, because a retraction
 * must equal the old row. Flink's aggregations keep the timestamp, but its projections, joins and
 * conversions erase it.
 */
public final class OperatorWrapper extends AbstractStreamOperatorFactory<RowData> {
  private final StreamOperatorFactory<RowData> factory;

  private OperatorWrapper(StreamOperatorFactory<RowData> factory) {
    this.factory = factory;
    this.chainingStrategy = factory.getChainingStrategy();
  }

  /** Wraps the projections, joins and conversions of a streaming job. None of them has timers. */
  @SuppressWarnings("unchecked") // All operators of a query emit Flink's internal rows.
  public static void install(StreamGraph graph) {
    for (StreamNode node : graph.getStreamNodes()) {
      if (isWrapped(node.getOperatorFactory())) {
        node.setOperatorFactory(
            new OperatorWrapper((StreamOperatorFactory<RowData>) node.getOperatorFactory()));
      }
    }
  }

  private static boolean isWrapped(StreamOperatorFactory<?> factory) {
    return factory instanceof CodeGenOperatorFactory
        || (factory instanceof SimpleOperatorFactory<?> simple
            && (simple.getOperator() instanceof StreamingJoinOperator
                || (simple.getOperator() instanceof ProcessOperator<?, ?> lookup
                    && lookup.getUserFunction() instanceof LookupJoinRunner)
                || simple.getOperator() instanceof InputConversionOperator
                || simple.getOperator() instanceof OutputConversionOperator));
  }

  @Override
  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // Flink declares this signature.
  public <T extends StreamOperator<RowData>> T createStreamOperator(
      StreamOperatorParameters<RowData> parameters) {
    StampedOutput output =
        new StampedOutput(
            parameters.getOutput(),
            !(factory instanceof SimpleOperatorFactory<?> simple
                && simple.getOperator() instanceof StreamingJoinOperator));
    StreamOperator<RowData> operator =
        StreamOperatorFactoryUtil.createOperator(
                factory,
                (StreamTask<RowData, ?>) parameters.getContainingTask(),
                parameters.getStreamConfig(),
                output,
                parameters.getOperatorEventDispatcher())
            .f0;
    return (T)
        (operator instanceof StreamingJoinOperator join
            ? new TwoInputs(join, output)
            : new OneInput((OneInputStreamOperator<RowData, RowData>) operator, output));
  }

  @Override
  @SuppressWarnings("rawtypes") // Flink declares this signature.
  public Class<? extends StreamOperator> getStreamOperatorClass(ClassLoader classes) {
    return factory.getStreamOperatorClass(classes);
  }

  private static final class StampedOutput implements Output<StreamRecord<RowData>> {
    private final Output<StreamRecord<RowData>> output;
    private final boolean isStateless;

    /** A task creates its operators on its own thread. */
    private final CurrentRow row = CurrentRow.get();

    private boolean hasTimestamp;
    private boolean wasRetraction;
    private long timestamp;

    StampedOutput(Output<StreamRecord<RowData>> output, boolean isStateless) {
      this.isStateless = isStateless;
      this.output = output;
    }

    void onInput(StreamRecord<RowData> input) {
      hasTimestamp = input.hasTimestamp();
      timestamp = input.getTimestamp();
      wasRetraction = row.isRetraction;
      // The input of a conversion is not always an internal row.
      row.isRetraction =
          ((StreamRecord<?>) input).getValue() instanceof RowData data
              && RowDataUtil.isRetractMsg(data);
      row.isRejected = false;
    }

    /** Restores the state of the preceding operator, which can emit further rows. */
    void afterInput() {
      row.isRetraction = wasRetraction;
      row.isRejected = false;
    }

    @Override
    public void collect(StreamRecord<RowData> record) {
      if (row.isRejected && isStateless) {
        return;
      }
      if (hasTimestamp) {
        record.setTimestamp(timestamp);
      } else {
        record.eraseTimestamp();
      }
      output.collect(record);
    }

    @Override
    public <X> void collect(OutputTag<X> tag, StreamRecord<X> record) {
      output.collect(tag, record);
    }

    @Override
    public void emitWatermark(Watermark watermark) {
      output.emitWatermark(watermark);
    }

    @Override
    public void emitWatermark(WatermarkEvent watermark) {
      output.emitWatermark(watermark);
    }

    @Override
    public void emitWatermarkStatus(WatermarkStatus status) {
      output.emitWatermarkStatus(status);
    }

    @Override
    public void emitLatencyMarker(LatencyMarker marker) {
      output.emitLatencyMarker(marker);
    }

    @Override
    public void emitRecordAttributes(RecordAttributes attributes) {
      output.emitRecordAttributes(attributes);
    }

    @Override
    public void close() {
      output.close();
    }
  }

  private static final class OneInput extends Wrapper<OneInputStreamOperator<RowData, RowData>>
      implements OneInputStreamOperator<RowData, RowData>, KeyContextHandler {
    OneInput(OneInputStreamOperator<RowData, RowData> operator, StampedOutput output) {
      super(operator, output);
    }

    /** Flink omits a call for each row if an operator has no keyed state. */
    @Override
    public boolean hasKeyContext1() {
      return !(operator instanceof KeyContextHandler handler) || handler.hasKeyContext1();
    }

    @Override
    public void processElement(StreamRecord<RowData> input) throws Exception {
      output.onInput(input);
      operator.processElement(input);
      output.afterInput();
    }

    @Override
    public void processWatermark(Watermark watermark) throws Exception {
      operator.processWatermark(watermark);
    }

    @Override
    public void processWatermarkStatus(WatermarkStatus status) throws Exception {
      operator.processWatermarkStatus(status);
    }

    @Override
    public void processLatencyMarker(LatencyMarker marker) throws Exception {
      operator.processLatencyMarker(marker);
    }
  }

  private static final class TwoInputs extends Wrapper<StreamingJoinOperator>
      implements TwoInputStreamOperator<RowData, RowData, RowData> {
    TwoInputs(StreamingJoinOperator operator, StampedOutput output) {
      super(operator, output);
    }

    @Override
    public void processElement1(StreamRecord<RowData> input) throws Exception {
      output.onInput(input);
      operator.processElement1(input);
      output.afterInput();
    }

    @Override
    public void processWatermark1(Watermark watermark) throws Exception {
      operator.processWatermark1(watermark);
    }

    @Override
    public void processWatermarkStatus1(WatermarkStatus status) throws Exception {
      operator.processWatermarkStatus1(status);
    }

    @Override
    public void processLatencyMarker1(LatencyMarker marker) throws Exception {
      operator.processLatencyMarker1(marker);
    }

    @Override
    public void processElement2(StreamRecord<RowData> input) throws Exception {
      output.onInput(input);
      operator.processElement2(input);
      output.afterInput();
    }

    @Override
    public void processWatermark2(Watermark watermark) throws Exception {
      operator.processWatermark2(watermark);
    }

    @Override
    public void processWatermarkStatus2(WatermarkStatus status) throws Exception {
      operator.processWatermarkStatus2(status);
    }

    @Override
    public void processLatencyMarker2(LatencyMarker marker) throws Exception {
      operator.processLatencyMarker2(marker);
    }
  }

  private abstract static class Wrapper<O extends StreamOperator<RowData>>
      implements StreamOperator<RowData> {
    final O operator;
    final StampedOutput output;

    Wrapper(O operator, StampedOutput output) {
      this.operator = operator;
      this.output = output;
    }

    @Override
    public void initializeState(StreamTaskStateInitializer initializer) throws Exception {
      operator.initializeState(initializer);
    }

    @Override
    public void open() throws Exception {
      operator.open();
    }

    @Override
    public void finish() throws Exception {
      operator.finish();
    }

    @Override
    public void close() throws Exception {
      operator.close();
    }

    @Override
    public void prepareSnapshotPreBarrier(long id) throws Exception {
      operator.prepareSnapshotPreBarrier(id);
    }

    @Override
    public OperatorSnapshotFutures snapshotState(
        long id, long timestamp, CheckpointOptions options, CheckpointStreamFactory storage)
        throws Exception {
      return operator.snapshotState(id, timestamp, options, storage);
    }

    @Override
    public void notifyCheckpointComplete(long id) throws Exception {
      operator.notifyCheckpointComplete(id);
    }

    @Override
    public void notifyCheckpointAborted(long id) throws Exception {
      operator.notifyCheckpointAborted(id);
    }

    @Override
    public void setKeyContextElement1(StreamRecord<?> record) throws Exception {
      operator.setKeyContextElement1(record);
    }

    @Override
    public void setKeyContextElement2(StreamRecord<?> record) throws Exception {
      operator.setKeyContextElement2(record);
    }

    @Override
    public void setCurrentKey(Object key) {
      operator.setCurrentKey(key);
    }

    @Override
    public Object getCurrentKey() {
      return operator.getCurrentKey();
    }

    @Override
    public OperatorMetricGroup getMetricGroup() {
      return operator.getMetricGroup();
    }

    @Override
    public OperatorID getOperatorID() {
      return operator.getOperatorID();
    }
  }
}
