package io.milena.tier;

import io.milena.broker.monitor.Finding;
import io.milena.broker.monitor.jmx.FeatureBeans;
import io.milena.broker.topics.TopicStorageApi;
import io.milena.broker.transaction.TransactionMetadata;
import io.milena.broker.transaction.TransactionRecord;
import io.milena.broker.transaction.TransactionState;
import io.milena.broker.transaction.actor.TransactionCoordinator;
import io.milena.common.Clock;
import io.milena.common.Durations;
import io.milena.common.TaskFailures;
import io.milena.common.budget.HeapAccount;
import io.milena.common.budget.HeapPart;
import io.milena.common.budget.MemoryPlan;
import io.milena.common.threads.PoolSize;
import io.milena.common.threads.Threads;
import io.milena.feature.Feature;
import io.milena.feature.NodeServices;
import io.milena.http.Endpoint;
import io.milena.http.live.ViewContext;
import io.milena.http.port.HttpServices;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.command.TierCommand;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.tier.TierImage;
import io.milena.metadata.image.tier.TierState;
import io.milena.network.handler.PrivateApi;
import io.milena.security.Authorizer;
import io.milena.tier.backup.BackupContext;
import io.milena.tier.backup.BackupLeader;
import io.milena.tier.backup.CompletePoints;
import io.milena.tier.backup.CutParticipant;
import io.milena.tier.backup.Inventory;
import io.milena.tier.backup.RestorePlan;
import io.milena.tier.backup.Restores;
import io.milena.tier.format.Bucket;
import io.milena.tier.format.RestorePoint;
import io.milena.tier.read.RemoteReader;
import io.milena.tier.store.StoreFailures;
import io.milena.tier.upload.UploadSettings;
import io.milena.tier.upload.Uploads;
import io.prometheus.metrics.model.registry.MultiCollector;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Assembles tiered storage on a node that has a bucket. Only its own threads ever wait for the
 * store.
 */
final class TierService implements Feature.Service {
  private static final Logger LOG = LoggerFactory.getLogger(TierService.class);
  private static final int BACKUP_THREADS = 4;
  private static final long TICK_MS_MAX = 1_000;

  /** The cache takes at most this fraction of the space that is free at startup. */
  private static final int FREE_BYTES_PER_CACHED_BYTE = 10;

  private static final Duration PEER_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration RESTORE_TIMEOUT = Duration.ofMinutes(10);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);

  private final NodeServices node;
  private final TierSettings settings;
  private final List<ExecutorService> pools = new ArrayList<>();
  private final ExecutorService timer = Threads.single("tier-timer");
  private final TierStores stores;

  private final RemoteReader reader;
  private final Uploads uploads;
  private final CutParticipant participant;
  private final BackupContext backups;
  private final BackupLeader leader;
  private final CompletePoints points;
  private final InheritedSettings inherited;
  private final TierMonitor monitor;

  /** The plan of a restore that this process has begun, until its objects are checked. */
  private volatile @Nullable RestorePlan restoredPlan;

  TierService(NodeServices node, TierSettings settings) throws IOException {
    this.node = node;
    this.settings = settings;
    Clock clock = node.clock();
    MetadataService metadata = node.metadata();
    stores = new TierStores(settings, metadata, clock);
    MemoryPlan plan = node.memory().plan();
    HeapAccount manifests = node.memory().account(HeapPart.STORED_MANIFESTS);
    Bucket bucket = stores.forWrites(manifests);
    long cacheBytes =
        Math.min(
            settings.cacheBytes(),
            Files.getFileStore(node.dataDirectory()).getUsableSpace() / FREE_BYTES_PER_CACHED_BYTE);
    reader =
        new RemoteReader(
            stores.forReads(manifests),
            metadata,
            node.dataDirectory().resolve("tier-cache"),
            cacheBytes,
            plan.limitBytes(HeapPart.READ_MANIFESTS),
            pool("download", PoolSize.DOWNLOADS.threads()),
            pool("restore", plan.restoresMax()),
            clock);
    UploadSettings uploading =
        new UploadSettings(
            settings.interval().toMillis(),
            settings.gracePeriod().toMillis(),
            number("log.retention.check.interval.ms"),
            settings.allTopics(),
            settings.isDrill());
    uploads =
        new Uploads(
            bucket,
            reader,
            metadata,
            node.replicas(),
            (image, topic) ->
                EffectiveConfigs.logConfig(image, node.identity().staticConfig(), topic),
            uploading,
            plan.tierRepairsMax(),
            pool("upload", PoolSize.UPLOADS.threads()),
            clock);
    participant =
        new CutParticipant(
            uploads,
            metadata,
            node.replicas(),
            node.transactions().pause(),
            new OfCoordinator(node.transactions()),
            pool("cut", 1),
            clock);
    backups =
        new BackupContext(
            node.identity(),
            metadata,
            bucket,
            settings.url(),
            uploading,
            settings.secret(),
            !node.authorizer().equals(Authorizer.NONE),
            (nodeId, request) ->
                nodeId == node.nodeId()
                    ? participant.handle(request)
                    : node.peers().call(nodeId, CutApi.RPC, request, PEER_TIMEOUT),
            pool("backup", BACKUP_THREADS),
            clock);
    leader = new BackupLeader(backups, uploads, node.failures());
    points = new CompletePoints(backups, leader);
    inherited = new InheritedSettings(node.dataDirectory(), settings, backups, uploads);
    monitor = new TierMonitor(node, settings, stores, uploads, reader, leader, points);
    node.replicas().useTier(reader);
  }

  private record OfCoordinator(TransactionCoordinator coordinator)
      implements CutParticipant.CoordinatorState {
    @Override
    public Map<Integer, Integer> loadedEpochs() {
      return coordinator.loadedEpochs();
    }

    @Override
    public LongStream commitTimesMs() {
      return coordinator.list().stream()
          .map(TransactionRecord.Stored::metadata)
          .filter(each -> each.state() == TransactionState.PREPARE_COMMIT)
          .mapToLong(TransactionMetadata::updateTimestampMs);
    }
  }

  /**
   * After {@link #close}, tasks still run, and fail at once, so that nothing waits for them
   * forever.
   */
  private Executor pool(String name, int size) {
    ThreadPoolExecutor pool = Threads.pool("tier-" + name, size);
    pool.setRejectedExecutionHandler((task, _) -> ForkJoinPool.commonPool().execute(task));
    pools.add(pool);
    return pool;
  }

  private long number(String setting) {
    return Long.parseLong(
        Objects.requireNonNull(
                EffectiveConfigs.effectiveNodeValue(
                    node.metadata().image(), node.identity().staticConfig(), setting))
            .trim());
  }

  @Override
  public List<PrivateApi> privateApis() {
    return List.of(
        new CutApi(participant),
        new TierApi(operations()),
        new TopicStorageApi(node.metadata(), node.replicas(), node.clock()));
  }

  private TierApi.Operations operations() {
    return new TierApi.Operations(node, settings, monitor, leader, new Restores(backups), uploads);
  }

  @Override
  public List<Endpoint> endpoints(HttpServices http) {
    return List.of(BackupEndpoint.of(operations()));
  }

  @Override
  public void onLogsRecovered() {
    TierImage image = node.metadata().image().tier();
    if (settings.restore() != null) {
      beginRestore(settings.restore(), image.state().restore());
    } else if (!image.state().home().url().equals(settings.url())
        && !(image.state().restore() != null && image.state().home().url().isEmpty())) {
      checkNewBucket(image);
    } else {
      // A store that has worked before must not keep the node from serving recent records.
      backups
          .executor()
          .execute(() -> {
            try {
              backups.bucket().probe();
            } catch (IOException failure) {
              LOG.error("The node runs, but {}", unusable(failure));
            }
          });
    }
    inherited.load();
    var _ = points.age(); // This notes whether the cluster is new.
  }

  private void checkNewBucket(TierImage image) {
    TierState.Home home = image.state().home();
    try {
      backups.bucket().probe();
      if (image.isRequired()
          && !home.url().isEmpty()
          && !backups.bucket().hasNamespace(home.namespace())) {
        throw new ConfigException(
            "this cluster keeps records in %s, but milena.tier is %s: correct the setting, or copy all objects first"
                .formatted(home.url(), settings.url()));
      }
    } catch (IOException failure) {
      throw new ConfigException(unusable(failure));
    }
  }

  private String unusable(IOException failure) {
    return "cannot use the bucket %s (%s). Check milena.tier, milena.tier.endpoint and the credentials"
        .formatted(settings.url(), StoreFailures.describe(failure));
  }

  private void beginRestore(
      TierSettings.RestoreRequest request, TierState.@Nullable Restore earlier) {
    if (earlier != null && earlier.request().equals(request.text())) {
      if (earlier.complete()) {
        LOG.info(
            "The cluster has already been restored from {}, and continues with its own data",
            request.text());
      }
      return;
    }
    if (!node.metadata().image().topicsById().isEmpty()) {
      throw new ConfigException(
          "a restore creates a new cluster, but this one has topics: use empty data directories, or"
              + " 'bin/milena topics restore'");
    }
    long manifestBytes = node.memory().plan().limitBytes(HeapPart.STORED_MANIFESTS);
    Bucket original = stores.forRestore(request.source(), manifestBytes);
    RestorePlan plan = settings.plan(original);
    plan.requireAuthorizer(backups.hasAuthorizer());
    TierState.Source source = stores.isOwn(request.source()) ? null : request.source();
    if (source != null) {
      checkNewBucket(node.metadata().image().tier());
    }
    RestoreReport.Result result =
        RestoreReport.check(
            settings,
            plan,
            original,
            RestoreReport.Check.UNACCEPTED,
            Durations.ofSeconds(60 * number("offsets.retention.minutes")),
            node.clock().wallClockMs(),
            LOG::info);
    if (result.rejection().isPresent()) {
      throw new ConfigException(result.rejection().get());
    }
    result.losses().forEach(loss -> LOG.warn("Accepted {}: {}", loss.item(), loss.problem()));
    LOG.info("{}", RestoreReport.dependency(settings.isDrill(), plan.keptUntilMs()));
    plan.omissions(settings.allTopics()).forEach(LOG::warn);
    try {
      new Restores(backups).begin(plan, request.text(), request.nodes(), source).join();
    } catch (CompletionException rejected) {
      throw new ConfigException("cannot restore: " + StoreFailures.describe(rejected));
    }
    restoredPlan = request.accepted().isEmpty() ? null : plan;
  }

  /** Records the corrupt objects whose loss the operator has accepted, so that it stays visible. */
  private void reportMissingObjects(RestorePlan plan) {
    try {
      Inventory inventory = new Inventory(backups.bucket(), false, _ -> {});
      for (RestorePoint.SavedTopic topic : plan.point().topics()) {
        for (Inventory.Loss loss : inventory.lossesOf(topic)) {
          LOG.warn("The restore is incomplete: {}", loss);
          var _ =
              new TierCommand.ReportDamage(topic.id(), loss.partition().partition(), loss.remote())
                  .submit(node.metadata());
        }
      }
    } catch (IOException failure) {
      LOG.warn(
          "Cannot check that the restore point is complete: {}", StoreFailures.describe(failure));
    }
  }

  @Override
  public void onReady() {
    timer.execute(this::tick);
    MetadataImage image = node.metadata().image();
    TierState.Restore restore = image.tier().state().restore();
    // Earlier nodes must become ready, because others may start only after that.
    if (restore != null
        && !restore.complete()
        && BackupLeader.liveNodes(image).size() >= restore.nodes()) {
      awaitRestore();
    }
  }

  private void awaitRestore() {
    CompletableFuture<Boolean> restored = new CompletableFuture<>();
    node.metadata()
        .subscribe((_, image) -> {
          if (!image.tier().state().isRestoring()) {
            restored.complete(true);
          }
        });
    if (node.metadata().image().tier().state().isRestoring()
        && !node.clock().completeOnTimeout(restored, false, RESTORE_TIMEOUT).join()) {
      throw new ConfigException(
          "the restore has not completed: "
              + Objects.requireNonNullElse(
                  leader.problem(), "see the log of the node with the lowest ID"));
    }
  }

  private void tick() {
    TaskFailures failures = node.failures();
    failures.run(
        "Applying the rate limits of tiered storage",
        () ->
            stores.limit(
                number("remote.log.manager.copy.max.bytes.per.second"),
                number("remote.log.manager.fetch.max.bytes.per.second")));
    failures.run("Inheriting the settings of the backup", inherited::tick);
    failures.run("Scheduling restore points", leader::tick);
    failures.run("Scheduling audits", leader.audits()::tick);
    failures.run(
        "Checking restore points",
        () -> {
          var _ = points.refresh();
        });
    RestorePlan plan = restoredPlan;
    if (plan != null && !node.metadata().image().tier().state().isRestoring()) {
      restoredPlan = null;
      backups.executor().execute(() -> reportMissingObjects(plan));
    }
    failures.run("Scheduling uploads", uploads::tick);
    failures.run("Evicting downloaded records", reader::evictIdle);
    failures.run("Monitoring tiered storage", monitor::update);
    long delayMs = Math.min(TICK_MS_MAX, settings.interval().toMillis() / 4);
    node.clock().delayed(delayMs, timer).execute(this::tick);
  }

  @Override
  public List<MultiCollector> metrics(HttpServices http) {
    return List.of(new TierMetrics(node, settings, monitor, stores));
  }

  @Override
  public void addBeans(FeatureBeans beans) {
    new TierMetrics(node, settings, monitor, stores).addBeans(beans);
  }

  @Override
  public CompletableFuture<?> refreshFindings() {
    return monitor.awaitCheck();
  }

  @Override
  public List<Finding> findings(ViewContext view) {
    return monitor.findingsOfCluster();
  }

  /** Does not interrupt the threads, because that would close the segment files that they read. */
  @Override
  public void close() {
    timer.shutdown();
    stores.stop();
    reader.clear();
    pools.forEach(ExecutorService::shutdown);
    long deadlineNanos = node.clock().monotonicNanos() + STOP_TIMEOUT.toNanos();
    try {
      for (ExecutorService pool : pools) {
        var _ =
            pool.awaitTermination(
                deadlineNanos - node.clock().monotonicNanos(), TimeUnit.NANOSECONDS);
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
    stores.close();
  }
}
