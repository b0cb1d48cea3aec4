package io.milena.sql.flink;

import org.apache.flink.api.connector.sink2.Sink;
import org.apache.flink.api.connector.sink2.SinkWriter;
import org.apache.flink.api.connector.sink2.WriterInitContext;
import org.apache.flink.table.data.RowData;

/** Hands rows to the thread that serves the query's client. Flink's own sink would open a port. */
record ClientSink(String jobId, Rows rows) implements Sink<RowData> {

  @Override
  public SinkWriter<RowData> createWriter(WriterInitContext context) {
    ResultBuffer results = JobContext.of(jobId).results();
    return new SinkWriter<>() {
      @Override
      public void write(RowData row, Context context) throws InterruptedException {
        results.put(new ResultBuffer.Change(rows.fromFlink(row), UpdateMerger.isRetraction(row)));
      }

      @Override
      public void flush(boolean isEnd) {}

      @Override
      public void close() {}
    };
  }
}
