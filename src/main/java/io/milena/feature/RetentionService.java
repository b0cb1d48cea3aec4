package io.milena.feature;

import io.milena.broker.group.GroupStatus;
import io.milena.broker.monitor.report.BacklogReader;
import io.milena.broker.retention.BuiltInRetention;
import io.milena.broker.retention.KeptOffsets;
import io.milena.broker.retention.ReaderSource;
import io.milena.broker.retention.RetentionApi;
import io.milena.broker.retention.RetentionApi.Report;
import io.milena.broker.retention.RetentionApi.Request;
import io.milena.broker.retention.RetentionNode;
import io.milena.broker.retention.RetentionReporter;
import io.milena.common.Clock;
import io.milena.common.budget.NodeMemory;
import io.milena.metadata.image.MetadataImage;
import io.milena.network.handler.PrivateApi;
import io.milena.replication.ExpiringLog;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.errors.CoordinatorNotAvailableException;
import org.jspecify.annotations.Nullable;

/**
 * Runs the built-in retention of a node's records and offsets, and responds to that of the others.
 */
public final class RetentionService implements Feature.Service {

  private static final String TASK = "The built-in retention";
  private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(30);

  /** Fewer failed checks in a row are normal during a failover or a rolling restart. */
  private static final int FAILURES_REPORTED = 3;

  /** Old offsets leave a quarter of the memory for retained state to the active clients. */
  private static final int STATE_RESERVE_DIVISOR = 4;

  private final NodeServices node;
  private final RetentionReporter reporter;
  private final BuiltInRetention retention;
  private final @Nullable KeptOffsets offsets;
  private int failures;
  private volatile boolean isClosed;
  private volatile Runnable cancelCheck = () -> {};

  /** Creates the service for the readers of the given features. */
  public RetentionService(NodeServices node, List<Feature.Service> features) {
    this.node = node;
    Parts parts = new Parts(features.stream().flatMap(each -> each.readers().stream()).toList());
    reporter = new RetentionReporter(parts);
    retention = new BuiltInRetention(parts, reporter);
    if (node.identity().staticConfig().containsKey("offsets.retention.minutes")) {
      offsets = null;
    } else {
      NodeMemory memory = node.memory();
      long reserveBytes = memory.plan().admittedStateBytes() / STATE_RESERVE_DIVISOR;
      offsets = new KeptOffsets(parts, () -> memory.admitsState(reserveBytes));
      node.groups().keepOffsets(offsets::keeps);
    }
  }

  @Override
  public List<PrivateApi> privateApis() {
    return List.of(new RetentionApi(this::report));
  }

  private CompletableFuture<Report> report(Request request) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return reporter.report(request);
          } catch (IOException incomplete) {
            throw new CoordinatorNotAvailableException(incomplete.getMessage());
          }
        },
        BacklogReader.THREADS);
  }

  @Override
  public void onReady() {
    scheduleCheck();
  }

  private void scheduleCheck() {
    long intervalMs = Long.parseLong(node.config("log.retention.check.interval.ms").trim());
    cancelCheck =
        node.clock()
            .schedule(
                intervalMs,
                BacklogReader.THREADS,
                () -> {
                  if (!isClosed) {
                    node.failures().run("The check of the built-in retention", this::check);
                    scheduleCheck();
                  }
                });
  }

  private void check() {
    if (offsets != null) {
      offsets.refresh();
    }
    BuiltInRetention.Outcome outcome = retention.check();
    node.reporter().publish(outcome.holds());
    String problem = outcome.problem();
    failures = problem == null ? 0 : failures + 1;
    if (problem == null) {
      node.failures().recovered(TASK);
    } else if (failures >= FAILURES_REPORTED) {
      var _ =
          node.failures()
              .failed(
                  TASK,
                  problem,
                  "Expired records are kept until this is resolved, and all nodes are upgraded."
                      + " An explicit `retention.ms` or `retention.bytes` still applies.",
                  () -> true);
    }
  }

  @Override
  public void close() {
    isClosed = true;
    cancelCheck.run();
  }

  private final class Parts implements RetentionNode {
    private final List<ReaderSource> sources;

    Parts(List<ReaderSource> sources) {
      this.sources = sources;
    }

    @Override
    public int id() {
      return node.nodeId();
    }

    @Override
    public Clock clock() {
      return node.clock();
    }

    @Override
    public MetadataImage image() {
      return node.metadata().image();
    }

    @Override
    public boolean lacksQuorum() {
      return node.lookup().lacksQuorum();
    }

    @Override
    public List<? extends ExpiringLog> logs() {
      return node.replicas().expiring();
    }

    @Override
    public List<GroupStatus> groups() {
      return node.groups().statuses();
    }

    @Override
    public Map<Integer, Integer> loadedGroupEpochs() {
      return node.groups().loadedEpochs();
    }

    @Override
    public List<ReaderSource> sources() {
      return sources;
    }

    @Override
    public CompletionStage<Report> call(int nodeId, Request request) {
      return nodeId == id()
          ? clock().orTimeout(report(request), REPORT_TIMEOUT)
          : node.peers().call(nodeId, RetentionApi.RPC, request, REPORT_TIMEOUT);
    }
  }
}
