package io.milena.node.monitoring;

import io.milena.broker.nodes.UnreachableVotersApi;
import io.milena.cluster.MetadataMember;
import io.milena.common.Clock;
import io.milena.common.TaskFailures;
import io.milena.common.threads.Threads;
import io.milena.feature.Feature;
import io.milena.http.metrics.Samples;
import io.milena.http.port.HttpServices;
import io.milena.metadata.image.MetadataImage;
import io.milena.network.handler.PrivateApi;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Probes the cluster port of every live voter. Raft uses only the links to its leader, so any other
 * link could fail unnoticed until the next election needs it.
 */
public final class QuorumLinkMonitor implements Feature.Service {

  private static final Logger LOG = LoggerFactory.getLogger(QuorumLinkMonitor.class);

  private static final String REMEDY =
      "Check the network, the firewalls and the name resolution between these nodes, in both"
          + " directions. Until then, do not stop the metadata leader, because its replacement"
          + " may fail, or leave this node without a leader.";

  private static final Duration PROBE_INTERVAL = Duration.ofSeconds(5);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  /** This many failed probes take about ten seconds. */
  private static final int FAILURES_REPORTED_MIN = 5;

  private final int nodeId;
  private final MetadataMember member;
  private final TaskFailures failures;
  private final Clock clock;

  /** The number of consecutive failed probes at which a link is reported. */
  private final long failuresReported;

  private final Thread thread = Threads.virtual("quorum-link-monitor").unstarted(this::run);

  /** The number of consecutive failed probes of each other live voter. */
  private volatile Map<Integer, Integer> failedProbes = Map.of();

  /**
   * Creates the monitor.
   *
   * @param sessionTimeout the least time before a report, so that a paused voter is fenced first
   */
  public QuorumLinkMonitor(
      int nodeId,
      MetadataMember member,
      Duration sessionTimeout,
      TaskFailures failures,
      Clock clock) {
    this.nodeId = nodeId;
    this.member = member;
    this.failures = failures;
    this.clock = clock;
    this.failuresReported =
        Math.max(FAILURES_REPORTED_MIN, sessionTimeout.dividedBy(RETRY_INTERVAL) + 2);
  }

  @Override
  public List<PrivateApi> privateApis() {
    return List.of(new UnreachableVotersApi(this::unreachableVoters));
  }

  @Override
  public List<MultiCollector> metrics(HttpServices http) {
    return List.of(() -> {
      Samples links =
          new Samples(
              "milena_quorum_link_failed",
              "1 if this node cannot reach the cluster port of a live voter");
      for (int voter : failedProbes.keySet()) {
        links.add(
            isReported(voter),
            Labels.of("peer", Integer.toString(voter), "address", address(voter)));
      }
      return MetricSnapshots.of(links.gauge());
    });
  }

  @Override
  public void onLogsRecovered() {
    thread.start();
  }

  @Override
  public void close() {
    thread.interrupt();
  }

  private void run() {
    do {
      failures.run("Probing the voters", this::probe);
    } while (clock.sleep(interval().multipliedBy(clock.slowdown())));
  }

  private Duration interval() {
    return unreachableVoters().isEmpty() ? PROBE_INTERVAL : RETRY_INTERVAL;
  }

  private void probe() {
    Map<Integer, CompletableFuture<Boolean>> probes = new HashMap<>();
    for (int voter : otherLiveVoters()) {
      probes.put(voter, member.probe(voter).toCompletableFuture());
    }
    Map<Integer, Integer> failed = new HashMap<>();
    probes.forEach((voter, hasResponded) -> {
      failed.put(voter, hasResponded.join() ? 0 : failedProbes.getOrDefault(voter, 0) + 1);
      if (hasResponded.join() && isReported(voter)) {
        LOG.info("The cluster port of node {} is reachable again", voter);
      }
    });
    failedProbes = Map.copyOf(failed);
    failed.forEach((voter, count) -> {
      if (count == failuresReported) {
        report(voter);
      }
    });
  }

  /** A node that has lost the quorum reports that instead, and does not know who is live. */
  private List<Integer> otherLiveVoters() {
    MetadataImage image = member.service().image();
    if (image.members().size() < 2 || member.isDisconnectedFor(PROBE_INTERVAL)) {
      return List.of();
    }
    return member
        .status()
        .thenApply(status -> status.membership().voters())
        .exceptionally(_ -> Set.copyOf(failedProbes.keySet()))
        .toCompletableFuture()
        .join()
        .stream()
        .filter(voter -> voter != nodeId && image.isLiveMember(voter))
        .toList();
  }

  private void report(int voter) {
    String problem =
        "node %d gets no response from the cluster port of node %d at %s"
            .formatted(nodeId, voter, address(voter));
    LOG.warn("The link to a voter has failed: {}. {}", problem, REMEDY);
    var _ =
        failures.failed(
            "The metadata link to node " + voter,
            "that " + problem,
            REMEDY,
            () -> isReported(voter));
  }

  private List<Integer> unreachableVoters() {
    return failedProbes.entrySet().stream()
        .filter(voter -> voter.getValue() > 0)
        .map(Map.Entry::getKey)
        .toList();
  }

  private boolean isReported(int voter) {
    return failedProbes.getOrDefault(voter, 0) >= failuresReported;
  }

  private String address(int voter) {
    return member.address(voter).map(each -> each.host() + ":" + each.port()).orElse("unknown");
  }
}
