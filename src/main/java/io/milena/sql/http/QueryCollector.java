package io.milena.sql.http;

import io.milena.http.metrics.Samples;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.List;
import java.util.function.Supplier;

/** The metrics of SQL servers and their persistent queries. Every node reports all of them. */
public record QueryCollector(Supplier<List<ServiceHealth>> services) implements MultiCollector {
  private static final List<String> STATES =
      List.of("running", "starting", "paused", "error", QueryHealth.STOPPED);

  @Override
  public MetricSnapshots collect() {
    Samples servers =
        new Samples(
            "milena_sql_servers", "SQL servers of a service that are connected to this node");
    Samples state =
        new Samples(
            "milena_sql_query_state",
            "1 for the state of a persistent query: running, starting, paused, error, or stopped if"
                + " no server runs it");
    Samples lag =
        new Samples(
            "milena_sql_query_lag_records",
            "Offsets whose results a persistent query has yet to commit");
    Samples delay =
        new Samples(
            "milena_sql_query_lag_seconds",
            "Age of the oldest record whose results a persistent query has yet to commit");
    Samples skipped =
        new Samples(
            "milena_sql_query_skipped_records",
            "Invalid or deleted records that a persistent query has skipped since its creation");
    Samples late =
        new Samples(
            "milena_sql_query_late_records",
            "Records that have missed the grace period of a persistent query since its creation");
    Samples errors =
        new Samples(
            "milena_sql_query_expression_errors",
            "Failed expressions of a persistent query since its creation");
    for (ServiceHealth service : services.get()) {
      servers.add(service.servers(), Labels.of("service", service.service()));
      for (QueryHealth query : service.queries()) {
        Labels labels = Labels.of("service", service.service(), "query", query.id());
        STATES.forEach(each -> state.add(each.equals(query.state()), labels.add("state", each)));
        if (query.lag() != null) {
          lag.add(query.lag().longValue(), labels);
        }
        if (query.delayMs() != null) {
          delay.add(query.delayMs() / 1000.0, labels);
        }
        if (!query.state().equals(QueryHealth.STOPPED)) {
          skipped.add(query.skipped(), labels);
          late.add(query.late(), labels);
          errors.add(query.errors(), labels);
        }
      }
    }
    return MetricSnapshots.of(
        servers.gauge(),
        state.gauge(),
        lag.gauge(),
        delay.gauge(),
        skipped.counter(),
        late.counter(),
        errors.counter());
  }
}
