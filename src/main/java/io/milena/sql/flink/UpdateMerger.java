package io.milena.sql.flink;

import io.milena.sql.format.RowCodec;
import java.util.List;
import org.apache.flink.streaming.api.operators.AbstractStreamOperator;
import org.apache.flink.streaming.api.operators.OneInputStreamOperator;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;
import org.apache.flink.streaming.runtime.tasks.ProcessingTimeService;
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.data.RowData;
import org.apache.flink.types.RowKind;
import org.jspecify.annotations.Nullable;

/**
 * Turns Flink's changelog into upserts and deletes. Flink expresses an update as a retraction and a
 * new row, but a retraction alone, as after HAVING, is a deletion. This operator therefore holds a
 * retraction back, and drops it if the next row has the same key.
 */
final class UpdateMerger extends AbstractStreamOperator<RowData>
    implements OneInputStreamOperator<RowData, RowData> {

  /** A retraction becomes a deletion if no row follows for between one and two such periods. */
  private static final long HOLD_MS = 50;

  private final Rows rows;
  private final int[] key;
  private transient @Nullable List<@Nullable Object> retracted;
  private transient boolean hasTimer;

  UpdateMerger(Rows rows, int[] key) {
    this.rows = rows;
    this.key = key;
  }

  @Override
  public void processElement(StreamRecord<RowData> element) {
    RowData row = element.getValue();
    if (isRetraction(row)) {
      emitDeletion();
      retracted = rows.fromFlink(row);
      startTimer();
      return;
    }
    if (retracted != null
        && RowCodec.select(retracted, key).equals(RowCodec.select(rows.fromFlink(row), key))) {
      retracted = null;
    }
    emitDeletion();
    output.collect(element);
  }

  static boolean isRetraction(RowData row) {
    return row.getRowKind() == RowKind.DELETE || row.getRowKind() == RowKind.UPDATE_BEFORE;
  }

  @SuppressWarnings("ReferenceEquality") // A later retraction can have the same values.
  private void startTimer() {
    if (hasTimer || retracted == null) {
      return;
    }
    hasTimer = true;
    List<@Nullable Object> held = retracted;
    ProcessingTimeService time = getProcessingTimeService();
    time.registerTimer(
        time.getCurrentProcessingTime() + HOLD_MS,
        _ -> {
          hasTimer = false;
          if (retracted == held) {
            emitDeletion();
          }
          startTimer();
        });
  }

  private void emitDeletion() {
    if (retracted != null) {
      GenericRowData deletion = rows.toFlink(retracted, 0);
      deletion.setRowKind(RowKind.DELETE);
      retracted = null;
      output.collect(new StreamRecord<>(deletion));
    }
  }

  @Override
  public void prepareSnapshotPreBarrier(long checkpointId) {
    emitDeletion();
  }

  @Override
  public void finish() {
    emitDeletion();
  }
}
