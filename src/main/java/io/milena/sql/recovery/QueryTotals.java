package io.milena.sql.recovery;

import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.util.List;

/**
 * The counts of a persistent query over all of its runs. They are stored every few seconds, so the
 * records just before a crash can be counted twice or not at all.
 *
 * @param skipped the number of invalid or deleted records
 * @param late the number of records that missed the grace period
 * @param errors the number of failed expressions
 * @param lastLossMs when one of these numbers last increased, in milliseconds since the epoch, or 0
 * @param positions the positions before which the results were committed
 */
public record QueryTotals(
    long skipped, long late, long errors, long lastLossMs, List<JobReport.Position> positions) {
  /** The totals of a new query. */
  public static final QueryTotals NONE = new QueryTotals(0, 0, 0, 0, List.of());

  private static final JsonMapper JSON = new JsonMapper();

  /** Reads the totals. They are only informative, so a corrupt file does not stop the query. */
  public static QueryTotals read(Location file) {
    try {
      return JSON.readValue(file.read().orElse(""), QueryTotals.class);
    } catch (IOException _) {
      return NONE;
    }
  }

  /** Durably replaces the file. */
  public void write(Location file) throws IOException {
    file.write(JSON.writeValueAsString(this));
  }

  /** Returns the totals after a job has advanced from one report to another. */
  public QueryTotals plus(JobReport before, JobReport after, long nowMs) {
    long newSkipped = after.skipped() - before.skipped();
    long newLate = after.late() - before.late();
    long newErrors = after.errors() - before.errors();
    boolean hasLoss =
        newSkipped + newLate + newErrors > 0 || after.skippedInTables() > before.skippedInTables();
    return new QueryTotals(
        skipped + newSkipped,
        late + newLate,
        errors + newErrors,
        hasLoss ? nowMs : lastLossMs,
        positions);
  }

  /** Adds the invalid records of looked up tables, which each run counts again. */
  public QueryTotals withSkipped(long inTables) {
    return new QueryTotals(skipped + inTables, late, errors, lastLossMs, positions);
  }

  /** Returns a copy with other positions. */
  public QueryTotals at(List<JobReport.Position> others) {
    return new QueryTotals(skipped, late, errors, lastLossMs, others);
  }
}
