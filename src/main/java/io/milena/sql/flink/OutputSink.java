package io.milena.sql.flink;

import io.milena.sql.plan.Translation;
import java.util.function.UnaryOperator;
import org.apache.flink.api.connector.sink2.Sink;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.table.connector.ChangelogMode;
import org.apache.flink.table.connector.sink.DataStreamSinkProvider;
import org.apache.flink.table.connector.sink.DynamicTableSink;
import org.apache.flink.table.data.RowData;

/** Passes the rows of a query to a Flink sink, as inserts or as upserts and deletes. */
record OutputSink(
    Translation.Output output,
    Rows columns,
    UnaryOperator<DataStream<RowData>> encoding,
    Sink<RowData> sink)
    implements DynamicTableSink {

  /** The planner rejects a query that updates rows if its output was declared not to. */
  @Override
  public ChangelogMode getChangelogMode(ChangelogMode requested) {
    return output.updating() ? ChangelogMode.all() : ChangelogMode.insertOnly();
  }

  @Override
  public SinkRuntimeProvider getSinkRuntimeProvider(Context context) {
    return (DataStreamSinkProvider)
        (_, rows) ->
            encoding.apply(merged(rows)).sinkTo(sink).name("output").uid(JobPlanner.WRITER_UID);
  }

  private DataStream<RowData> merged(DataStream<RowData> rows) {
    int[] key = output.key().stream().mapToInt(Integer::intValue).toArray();
    return output.updating()
        ? rows.transform(
            "merge updates", rows.getType(), new UpdateMerger(columns, key, output.buffering()))
        : rows;
  }

  @Override
  public DynamicTableSink copy() {
    return this;
  }

  @Override
  public String asSummaryString() {
    return "output";
  }
}
