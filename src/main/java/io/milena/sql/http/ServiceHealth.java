package io.milena.sql.http;

import io.milena.broker.monitor.Finding;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The persistent queries of one {@code ksql.service.id}.
 *
 * @param servers the number of its servers that are connected to this node
 */
public record ServiceHealth(String service, int servers, List<QueryHealth> queries) {
  /** For this long after a skipped record, its finding is a warning rather than a note. */
  private static final Duration RECENT = Duration.ofDays(1);

  private static final Duration DELAY_MAX = Duration.ofMinutes(5);

  /** Combines the IDs of the stored queries with what the servers report. */
  static ServiceHealth of(String service, int servers, Set<String> ids, List<QueryHealth> reports) {
    Map<String, QueryHealth> queries = new TreeMap<>();
    ids.forEach(id ->
        queries.put(
            id, new QueryHealth(id, QueryHealth.STOPPED, null, null, 0, 0, 0, 0, false, false)));
    reports.forEach(report -> queries.replace(report.id(), report));
    return new ServiceHealth(service, servers, List.copyOf(queries.values()));
  }

  /** Returns the problems of the queries. */
  public List<Finding> findings(long nowMs) {
    List<Finding> findings = new ArrayList<>();
    List<String> stopped =
        queries.stream()
            .filter(query -> query.state().equals(QueryHealth.STOPPED))
            .map(this::name)
            .toList();
    if (!stopped.isEmpty()) {
      findings.add(
          new Finding(
              Finding.Severity.CRITICAL,
              Finding.Subject.QUERY,
              stopped,
              "No SQL server runs %s of service %s"
                  .formatted(
                      stopped.size() == 1
                          ? "1 persistent query"
                          : stopped.size() + " persistent queries",
                      service),
              "Their server is stopped or does not respond, so their results are not updated.",
              "Run `bin/milena sql start --daemon` on its machine. If its directory is lost,"
                  + " `TERMINATE` the queries and create them again.",
              null));
    }
    for (QueryHealth query : queries) {
      if (query.state().equals("error")) {
        findings.add(
            finding(
                Finding.Severity.CRITICAL,
                query,
                "has failed",
                "Its result is not updated until a restart succeeds.",
                "To see the error, run `SHOW QUERIES` in `bin/milena sql`."));
      } else if (query.state().equals("paused")) {
        findings.add(
            finding(
                Finding.Severity.WARNING,
                query,
                "is paused",
                "Its result is not updated, and retention can delete the records that it has not"
                    + " read.",
                "Run `RESUME %s` in `bin/milena sql`.".formatted(query.id())));
      } else if (query.delayMs() != null && query.delayMs() > DELAY_MAX.toMillis()) {
        findings.add(
            finding(
                Finding.Severity.WARNING,
                query,
                "is behind",
                "Its result lacks the records of the last %s."
                    .formatted(
                        Finding.count(Duration.ofMillis(query.delayMs()).toMinutes(), "minute")),
                "`SHOW QUERIES` in `bin/milena sql` shows whether it is catching up."));
      }
      if (query.hasOldRules()) {
        findings.add(
            finding(
                Finding.Severity.WARNING,
                query,
                "has the rules of an earlier release",
                "It truncates times to milliseconds, makes failed expressions NULL, keeps 1,000"
                    + " values of a collection, and by default can repeat rows after a crash.",
                "Run its statement again with `CREATE OR REPLACE`."));
      }
      if (query.hasFailedBackup()) {
        findings.add(
            finding(
                Finding.Severity.WARNING,
                query,
                "cannot be backed up",
                "It has no recent savepoint, so it may not continue in a restored cluster.",
                "To see the error, run `SHOW QUERIES` in `bin/milena sql`."));
      }
      if (query.lastLossMs() > 0) {
        findings.add(
            finding(
                nowMs - query.lastLossMs() < RECENT.toMillis()
                    ? Finding.Severity.WARNING
                    : Finding.Severity.NOTE,
                query,
                "has rejected records",
                "Its result is incomplete after %s, %s and %s. The last was at %s."
                    .formatted(
                        Finding.count(query.skipped(), "skipped record"),
                        Finding.count(query.late(), "late record"),
                        Finding.count(query.errors(), "failed expression"),
                        Instant.ofEpochMilli(query.lastLossMs())),
                "The topics whose names contain `-sql-dead-letters` have the records, with the"
                    + " reasons in their headers. Correct them, and produce them again unless"
                    + " another reader has processed them, which would count them twice. If a"
                    + " column of the source has a new type, run the query's statement again with"
                    + " `CREATE OR REPLACE`."));
      }
    }
    return findings;
  }

  private Finding finding(
      Finding.Severity severity, QueryHealth query, String predicate, String cause, String remedy) {
    return new Finding(
        severity,
        Finding.Subject.QUERY,
        List.of(name(query)),
        "Query " + name(query) + " " + predicate,
        cause,
        remedy,
        null);
  }

  private String name(QueryHealth query) {
    return service.equals(SqlEndpoints.DEFAULT_SERVICE) ? query.id() : service + "/" + query.id();
  }
}
