package io.milena.sql.flink;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.toSet;

import io.milena.schema.payload.InvalidPayloadException;
import io.milena.sql.bridge.ComputedRow;
import io.milena.sql.format.Defect;
import io.milena.sql.format.RowCodec;
import io.milena.sql.kafka.MaterializedTable;
import io.milena.sql.kafka.TableCache;
import io.milena.sql.model.Definition;
import io.milena.sql.plan.Scan;
import io.milena.sql.recovery.JobReport;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.flink.api.common.io.GenericInputFormat;
import org.apache.flink.api.common.io.NonParallelInput;
import org.apache.flink.core.io.GenericInputSplit;
import org.apache.flink.table.connector.ChangelogMode;
import org.apache.flink.table.connector.source.DynamicTableSource;
import org.apache.flink.table.connector.source.InputFormatProvider;
import org.apache.flink.table.connector.source.LookupTableSource;
import org.apache.flink.table.connector.source.ScanTableSource;
import org.apache.flink.table.connector.source.lookup.LookupFunctionProvider;
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.functions.FunctionContext;
import org.apache.flink.table.functions.LookupFunction;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Scans the current rows of a table, or looks up its rows, which a {@link MaterializedTable} holds.
 */
record CurrentRowsSource(Scan scan, Rows rows, String jobId)
    implements ScanTableSource, LookupTableSource {

  @Override
  public ChangelogMode getChangelogMode() {
    return ChangelogMode.insertOnly();
  }

  @Override
  public ScanRuntimeProvider getScanRuntimeProvider(ScanContext context) {
    return InputFormatProvider.of(new Snapshot(scan, rows, jobId));
  }

  @Override
  public LookupRuntimeProvider getLookupRuntimeProvider(LookupContext context) {
    int[] columns = Arrays.stream(context.getKeys()).mapToInt(path -> path[0]).toArray();
    return LookupFunctionProvider.of(new Lookup(scan, rows, jobId, columns));
  }

  @Override
  public DynamicTableSource copy() {
    return this;
  }

  @Override
  public String asSummaryString() {
    return "current rows of " + scan.definition().topic();
  }

  private static final class Snapshot extends GenericInputFormat<RowData>
      implements NonParallelInput {
    private final Scan scan;
    private final String jobId;
    private final Rows rows;
    private transient @Nullable Iterator<List<@Nullable Object>> remaining;

    Snapshot(Scan scan, Rows rows, String jobId) {
      this.scan = scan;
      this.jobId = jobId;
      this.rows = rows;
    }

    @Override
    public void open(GenericInputSplit split) {
      JobContext job = JobContext.of(jobId);
      try (TableCache.Lease lease = job.lease(scan.definition())) {
        lease.table().refresh();
        remaining = job.skipped().retainValid(lease.table().rows(), scan.used()).iterator();
      }
    }

    @Override
    public boolean reachedEnd() {
      return !requireNonNull(remaining).hasNext();
    }

    @Override
    public RowData nextRecord(RowData reuse) {
      return rows.toFlink(requireNonNull(remaining).next(), 0);
    }
  }

  /**
   * Refreshes the table after each fetch of the job's sources. A lookup therefore sees every row
   * that was written before the record that is being joined, at the cost of one request per fetch.
   * If queries compute the table, the same holds for their input.
   */
  public static final class Lookup extends LookupFunction {
    private final Definition definition;
    private final Set<Integer> used;
    private final String jobId;
    private final int[] columns;
    private final Rows rows;
    private final Rows keys;

    /** Whether the last value of a key is the time in {@link Scan#AS_OF}. */
    private final boolean hasTime;

    private transient TableCache.@Nullable Lease lease;
    private transient @Nullable JobContext job;
    private long refreshedAfter = -1;
    private long reportedDefects;
    private Set<Defect> reported = Set.of();

    /** The end offsets of the job's sources before the last wait for the table's writers. */
    private Map<TopicPartition, Long> awaitedEnds = Map.of();

    Lookup(Scan scan, Rows rows, String jobId, int[] columns) {
      this.definition = scan.definition();
      this.used = scan.used();
      this.jobId = jobId;
      this.rows = rows;
      this.hasTime = columns[columns.length - 1] == rows.types().size();
      this.columns = Arrays.copyOf(columns, columns.length - (hasTime ? 1 : 0));
      this.keys =
          new Rows(rows.flink(), Arrays.stream(this.columns).mapToObj(rows.types()::get).toList());
    }

    @Override
    public void open(FunctionContext context) {
      job = JobContext.of(jobId);
      lease = job.lease(definition);
      if (hasTime) {
        lease.table().keepHistory();
      }
    }

    @Override
    public Collection<RowData> lookup(RowData key) throws IOException {
      MaterializedTable table = requireNonNull(lease).table();
      long fetches = requireNonNull(job).progress().fetches();
      if (fetches != refreshedAfter) {
        awaitWriters(job);
        table.refresh();
        refreshedAfter = fetches;
        job.requireFit(definition.topic(), table.outgrownKey());
        reportUnreachableRows(table);
      }
      long time = hasTime ? key.getLong(columns.length) : Long.MAX_VALUE;
      List<RowData> found = new ArrayList<>();
      for (List<?> row : matches(table, keys.fromFlink(key), time)) {
        GenericRowData converted = rows.toFlink(row, 1);
        converted.setField(rows.types().size(), time);
        found.add(converted);
      }
      return found;
    }

    /** Rejects the record of the stream if the rows that it would be joined with are unknown. */
    private List<List<@Nullable Object>> matches(MaterializedTable table, List<?> key, long time) {
      try {
        List<List<@Nullable Object>> found = table.lookUp(columns, key, time);
        for (List<?> row : found) {
          Defect defect = MaterializedTable.defect(row);
          String reason = defect == null ? null : defect.reasonFor(used);
          if (defect != null && reason != null) {
            requireNonNull(job).requireFit(definition.topic(), defect.outgrownFor(used));
            throw new InvalidPayloadException(
                "it matches offset %d of partition %d of topic '%s': %s"
                    .formatted(
                        defect.record().offset(),
                        defect.record().partition(),
                        definition.topic(),
                        reason));
          }
        }
        return found;
      } catch (InvalidPayloadException unknown) {
        requireNonNull(job)
            .reject(String.valueOf(unknown.getMessage()), ComputedRow.of(keys.types(), key));
        return List.of();
      }
    }

    /** No lookup finds a row whose looked up columns are invalid, so it is reported separately. */
    private void reportUnreachableRows(MaterializedTable table) {
      if (table.defects() == reportedDefects
          || Arrays.equals(columns, RowCodec.identityIndexes(definition))) {
        return;
      }
      reportedDefects = table.defects();
      Set<Integer> looked = Arrays.stream(columns).boxed().collect(toSet());
      Set<Defect> earlier = reported;
      reported =
          table.rows().stream()
              .map(MaterializedTable::defect)
              .filter(Objects::nonNull)
              .collect(toSet());
      for (Defect defect : reported) {
        String reason = defect.reasonFor(looked);
        if (reason != null && !earlier.contains(defect)) {
          requireNonNull(job).requireFit(definition.topic(), defect.outgrownFor(looked));
          requireNonNull(job).skipped().add(defect.record(), reason);
        }
      }
    }

    /** One wait covers all records that exist by then, so a backlog is joined at full speed. */
    private void awaitWriters(JobContext context) throws InterruptedIOException {
      TableWriters writers = context.writers();
      if (writers == null || !writers.mustAwait(definition.topic())) {
        return;
      }
      JobReport report = context.localReport();
      if (report.hasFetchedBeyond(awaitedEnds)) {
        Map<TopicPartition, Long> ends = context.cluster().endOffsets(report.partitions());
        try {
          writers.await(definition.topic());
        } catch (InterruptedException _) {
          Thread.currentThread().interrupt();
          throw new InterruptedIOException("The job was canceled.");
        }
        awaitedEnds = ends;
      }
    }

    @Override
    public void close() {
      if (lease != null) {
        lease.close();
        lease = null;
      }
    }
  }
}
