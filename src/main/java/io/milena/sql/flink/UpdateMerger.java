package io.milena.sql.flink;

import static java.util.Objects.requireNonNull;

import io.milena.sql.plan.Translation;
import io.milena.sql.state.UpdateBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.flink.streaming.api.operators.AbstractStreamOperator;
import org.apache.flink.streaming.api.operators.OneInputStreamOperator;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;
import org.apache.flink.streaming.runtime.tasks.ProcessingTimeService;
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.data.RowData;
import org.apache.flink.types.RowKind;
import org.jspecify.annotations.Nullable;

/** Passes the rows of an updating query through an {@link UpdateBuffer}. */
final class UpdateMerger extends AbstractStreamOperator<RowData>
    implements OneInputStreamOperator<RowData, RowData> {

  private final Rows rows;
  private final int[] key;
  private final Translation.Buffering buffering;
  private transient @Nullable UpdateBuffer<StreamRecord<RowData>> buffer;
  private transient boolean hasTimer;

  UpdateMerger(Rows rows, int[] key, Translation.Buffering buffering) {
    this.rows = rows;
    this.key = key;
    this.buffering = buffering;
  }

  @Override
  public void open() {
    buffer = new UpdateBuffer<>(buffering.policy(), this::copy, output::collect);
  }

  @Override
  public void processElement(StreamRecord<RowData> element) {
    RowData row = element.getValue();
    List<@Nullable Object> identity = new ArrayList<>(key.length);
    for (int index : key) {
      identity.add(rows.field(row, index));
    }
    requireNonNull(buffer).add(identity, element, element.getTimestamp(), isRetraction(row));
    startTimer();
  }

  /** The sinks read only the key of a deletion, and its last column, which has its time. */
  private StreamRecord<RowData> copy(StreamRecord<RowData> change) {
    RowData row = change.getValue();
    if (!isRetraction(row)) {
      return change.copy(rows.toFlink(rows.fromFlink(row), 0));
    }
    GenericRowData deletion = new GenericRowData(RowKind.DELETE, rows.types().size());
    for (int index : key) {
      rows.copyField(row, index, deletion);
    }
    rows.copyField(row, deletion.getArity() - 1, deletion);
    return change.copy(deletion);
  }

  static boolean isRetraction(RowData row) {
    return row.getRowKind() == RowKind.DELETE || row.getRowKind() == RowKind.UPDATE_BEFORE;
  }

  private void startTimer() {
    if (hasTimer || requireNonNull(buffer).isEmpty()) {
      return;
    }
    hasTimer = true;
    ProcessingTimeService time = getProcessingTimeService();
    time.registerTimer(
        time.getCurrentProcessingTime() + buffering.periodMs(),
        _ -> {
          hasTimer = false;
          requireNonNull(buffer).onPeriodEnd();
          startTimer();
        });
  }

  @Override
  public void prepareSnapshotPreBarrier(long checkpointId) {
    requireNonNull(buffer).flush();
  }

  @Override
  public void finish() {
    requireNonNull(buffer).flush();
  }
}
