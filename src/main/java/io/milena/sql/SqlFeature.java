package io.milena.sql;

import static java.util.Objects.requireNonNull;

import io.milena.broker.monitor.Finding;
import io.milena.broker.retention.ReaderSource;
import io.milena.feature.Feature;
import io.milena.feature.NodeServices;
import io.milena.http.Endpoint;
import io.milena.http.live.ViewContext;
import io.milena.http.port.HttpServices;
import io.milena.network.handler.PrivateApi;
import io.milena.sql.cli.SqlCommand;
import io.milena.sql.http.QueryCollector;
import io.milena.sql.http.QueryMonitor;
import io.milena.sql.http.QueryReaders;
import io.milena.sql.http.SqlEndpoints;
import io.milena.sql.http.SqlRelayApi;
import io.prometheus.metrics.model.registry.MultiCollector;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Relays ksqlDB's REST API to the SQL servers, which are separate processes. */
public final class SqlFeature implements Feature {

  @Override
  public List<Class<?>> commands() {
    return List.of(SqlCommand.class);
  }

  @Override
  public Service create(NodeServices node) {
    SqlRelayApi relay = new SqlRelayApi(node.clock());
    return new Service() {
      private volatile @Nullable QueryMonitor monitor;

      @Override
      public List<ReaderSource> readers() {
        return List.of(new QueryReaders(node.replicas(), node.identity().staticConfig()));
      }

      @Override
      public List<PrivateApi> privateApis() {
        return List.of(relay);
      }

      @Override
      public List<Endpoint> endpoints(HttpServices http) {
        monitor = new QueryMonitor(http, relay);
        return new SqlEndpoints(http.node(), relay, http.bodies()).endpoints();
      }

      @Override
      public List<MultiCollector> metrics(HttpServices http) {
        return List.of(new QueryCollector(() -> requireNonNull(monitor).services()));
      }

      @Override
      public CompletableFuture<?> refreshFindings() {
        return requireNonNull(monitor).refresh();
      }

      @Override
      public List<Finding> findings(ViewContext view) {
        return requireNonNull(monitor).services().stream()
            .flatMap(service -> service.findings(view.snapshot().atMs()).stream())
            .toList();
      }
    };
  }
}
