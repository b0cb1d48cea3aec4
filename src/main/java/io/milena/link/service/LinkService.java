package io.milena.link.service;

import io.milena.broker.monitor.Finding;
import io.milena.feature.Feature;
import io.milena.http.Endpoint;
import io.milena.http.live.ViewContext;
import io.milena.http.port.HttpServices;
import io.milena.link.CopyProgress;
import io.milena.link.LinkAges;
import io.milena.link.NotReadyException;
import io.milena.link.api.LinkRequest;
import io.milena.link.api.LinkResponse;
import io.milena.link.client.LocalBrokers;
import io.milena.link.control.LinkAgeMonitor;
import io.milena.link.control.LinkController;
import io.milena.link.control.LinkReplicasApi;
import io.milena.link.control.LinkSynchronizer;
import io.milena.link.copy.LinkCopier;
import io.milena.link.http.LinkCollector;
import io.milena.link.http.LinkEndpoint;
import io.milena.link.http.LinkFindings;
import io.milena.metadata.image.Link;
import io.milena.network.handler.PrivateApi;
import io.milena.replication.Replica;
import io.prometheus.metrics.model.registry.MultiCollector;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Starts and stops the threads of each link as the metadata changes. Without a link, there are
 * none.
 */
final class LinkService implements Feature.Service {

  private record Running(LinkCopier copier, LinkSynchronizer synchronizer) {}

  private final LocalBrokers local;
  private final Map<Link, Running> running = new ConcurrentHashMap<>();

  /** By the name of the link, so that the ages survive a change of its definition. */
  private final Map<String, LinkAgeMonitor> monitors = new ConcurrentHashMap<>();

  private final LinkReplicasApi replicas;
  private final LinkApi api;
  private final LinkFindings findings;
  private boolean isClosed;

  LinkService(LocalBrokers local) {
    this.local = local;
    replicas = new LinkReplicasApi(local, this::progress, this::ages);
    api = new LinkApi(local, new LinkController(local, this::synchronizer));
    findings = new LinkFindings(this::status, local.node().clock());
  }

  private CompletionStage<LinkResponse> status() {
    return api.route(LinkRequest.of(LinkRequest.Action.STATUS, "", ".*"));
  }

  @Override
  public List<PrivateApi> privateApis() {
    return List.of(api, api.forwarded(), replicas);
  }

  @Override
  public void onReady() {
    for (String link : local.image().topics().links().byName().keySet()) {
      monitors.put(link, new LinkAgeMonitor(local, link, false));
    }
    local
        .node()
        .metadata()
        .subscribe((_, image) -> follow(image.topics().links().byName().values()));
  }

  private synchronized void follow(Collection<Link> links) {
    running.forEach((link, threads) -> {
      if (links.contains(link)) {
        threads.copier().wake();
      } else {
        running.remove(link);
        threads.copier().stop();
        threads.synchronizer().stop();
      }
    });
    monitors.keySet().retainAll(links.stream().map(Link::name).toList());
    if (!isClosed) {
      links.forEach(link -> running.computeIfAbsent(link, this::start));
    }
  }

  private Running start(Link link) {
    LinkAgeMonitor monitor =
        monitors.computeIfAbsent(link.name(), name -> new LinkAgeMonitor(local, name, true));
    Running threads =
        new Running(new LinkCopier(local, link), new LinkSynchronizer(local, link, monitor));
    threads.copier().start("assign");
    threads.synchronizer().start("sync");
    return threads;
  }

  private LinkSynchronizer synchronizer(Link link) {
    Running threads = running.get(link);
    if (threads == null) {
      throw new NotReadyException("the link has not started yet");
    }
    return threads.synchronizer();
  }

  private Map<String, LinkAges> ages() {
    Map<String, LinkAges> all = new TreeMap<>();
    monitors.forEach((link, monitor) -> all.put(link, monitor.ages()));
    return all;
  }

  private Optional<CopyProgress> progress(Replica replica) {
    return running.values().stream()
        .flatMap(threads -> Stream.ofNullable(threads.copier().progress(replica)))
        .findFirst();
  }

  @Override
  public List<Endpoint> endpoints(HttpServices http) {
    return List.of(LinkEndpoint.of(this::status));
  }

  @Override
  public List<MultiCollector> metrics(HttpServices http) {
    return List.of(new LinkCollector(local, replicas, this::ages));
  }

  @Override
  public List<Finding> findings(ViewContext view) {
    return running.isEmpty()
        ? List.of()
        : Stream.concat(LinkFindings.ofAges(ages()).stream(), findings.latest().stream()).toList();
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    follow(List.of());
  }
}
