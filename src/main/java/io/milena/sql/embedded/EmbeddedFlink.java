package io.milena.sql.embedded;

import io.milena.common.files.AtomicFileWriter;
import io.milena.security.CertificateAuthority;
import io.milena.sql.flink.FlinkCluster;
import io.milena.sql.flink.JobContext;
import io.milena.sql.flink.PlannedJob;
import io.milena.sql.flink.RunningJob;
import io.milena.sql.flink.StreamScan;
import io.milena.sql.kafka.Credentials;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.recovery.Checkpoints;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.ServiceConfigurationError;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.flink.api.common.JobID;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.runtime.jobgraph.JobType;
import org.apache.flink.runtime.minicluster.MiniClusterConfiguration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Flink cluster in this process. Flink always opens a REST port and a blob port, through which a
 * client could run any code. Both listen on the loopback interface, and require a TLS client
 * certificate that only the server's directory contains.
 */
public final class EmbeddedFlink implements FlinkCluster, AutoCloseable {

  /** The number of jobs that can run at the same time. */
  public static final int JOBS_MAX = 64;

  private static final int CORES = Runtime.getRuntime().availableProcessors();

  /** The network buffers of a job grow with the square of its parallelism. */
  private static final int PARALLELISM_MAX = 8;

  /** The slots that jobs share beyond their first one. More tasks would find no idle core. */
  private static final int SHARED_SLOTS = Math.clamp(4L * (CORES - 1), PARALLELISM_MAX, 32);

  /** The reserve is for a job whose slots another one has taken since it was planned. */
  private static final int SLOTS = JOBS_MAX + SHARED_SLOTS + PARALLELISM_MAX;

  private static final String NETWORK_MEMORY = (48 + 3 * SHARED_SLOTS) + "m";

  /** The memory for sorting and hashing in a one-shot query, which spills to disk beyond it. */
  private static final int MANAGED_MEGABYTES_PER_SLOT = 96;

  private static final int JOBS_PER_COLLECTION = 32;

  private static final String LOOPBACK = "127.0.0.1";
  private static final Duration START_TIMEOUT = Duration.ofMinutes(2);
  private static final Duration START_PAUSE = Duration.ofMillis(20);
  private static final Duration CERTIFICATE_VALIDITY = Duration.ofDays(100 * 365);

  /** The format requires a password. The file's permissions protect the key. */
  private static final String KEY_STORE_PASSWORD = "milena";

  private static final Logger LOG = LoggerFactory.getLogger(EmbeddedFlink.class);

  private final CompletableFuture<ForgetfulCluster> started = new CompletableFuture<>();
  private final Set<LocalJob> jobs = ConcurrentHashMap.newKeySet();
  private final AtomicLong endedJobs = new AtomicLong();
  private final AtomicInteger freeSlots = new AtomicInteger(SHARED_SLOTS);

  private EmbeddedFlink() {}

  /**
   * Starts the cluster in the background. The methods that need it wait for it, and report a
   * failure.
   *
   * @param keyStore the file with the TLS key, which is created if it is missing
   * @param temporary the directory for spilled data and for RocksDB's working files
   */
  public static EmbeddedFlink start(Path keyStore, Path temporary) {
    EmbeddedFlink flink = new EmbeddedFlink();
    Thread.ofPlatform()
        .name("sql-flink-start")
        .start(() -> {
          try {
            flink.started.complete(startCluster(keyStore, temporary));
          } catch (Exception
              | LinkageError
              | ServiceConfigurationError
              | OutOfMemoryError failure) {
            flink.started.completeExceptionally(failure);
          }
        });
    HeapWatchdog.start(flink.jobs);
    return flink;
  }

  /**
   * Waits until the cluster has started.
   *
   * @throws StatementException if it cannot start
   */
  public void awaitStart() {
    var _ = cluster();
  }

  private ForgetfulCluster cluster() {
    return StatementException.await(started, "start Flink");
  }

  private static ForgetfulCluster startCluster(Path keyStore, Path temporary) throws Exception {
    if (!Files.exists(keyStore)) {
      createKeyStore(keyStore);
    }
    ForgetfulCluster cluster =
        new ForgetfulCluster(
            new MiniClusterConfiguration.Builder()
                .setConfiguration(Configuration.fromMap(settings(keyStore, temporary)))
                .setNumTaskManagers(1)
                .setNumSlotsPerTaskManager(SLOTS)
                .setCommonBindAddress(LOOPBACK)
                .build());
    cluster.start();
    awaitTaskManager(cluster);
    return cluster;
  }

  private static void awaitTaskManager(ForgetfulCluster cluster)
      throws IOException, InterruptedException {
    long deadlineNanos = System.nanoTime() + START_TIMEOUT.toNanos();
    while (!hasTaskManager(cluster)) {
      if (System.nanoTime() - deadlineNanos > 0) {
        throw new IOException("Flink's TaskManager has not started");
      }
      Thread.sleep(START_PAUSE);
    }
  }

  private static Map<String, String> settings(Path keyStore, Path temporary) {
    Map<String, String> settings = new HashMap<>();
    Stream.of(
            "rest.bind-address",
            "rest.address",
            "jobmanager.bind-host",
            "jobmanager.rpc.address",
            "taskmanager.bind-host",
            "taskmanager.host")
        .forEach(name -> settings.put(name, LOOPBACK));
    settings.put("rest.bind-port", "0");
    settings.put("web.submit.enable", "false");
    // Flink ignores this setting in the configuration of a job.
    settings.put("execution.checkpointing.num-retained", Integer.toString(Checkpoints.RETAINED));
    settings.put("security.ssl.protocol", "TLSv1.3");
    settings.put("security.ssl.algorithms", "TLS_AES_128_GCM_SHA256");
    settings.put("security.ssl.rest.authentication-enabled", "true");
    for (String prefix : List.of("security.ssl.internal.", "security.ssl.rest.")) {
      settings.put(prefix + "enabled", "true");
      settings.put(prefix + "key-password", KEY_STORE_PASSWORD);
      for (String store : List.of("keystore", "truststore")) {
        settings.put(prefix + store, keyStore.toString());
        settings.put(prefix + store + "-password", KEY_STORE_PASSWORD);
      }
    }
    settings.put("io.tmp.dirs", temporary.toString());
    settings.put("web.tmpdir", temporary.toString());
    settings.put("taskmanager.memory.task.heap.size", Runtime.getRuntime().maxMemory() + "b");
    settings.put("taskmanager.memory.managed.size", SLOTS * MANAGED_MEGABYTES_PER_SLOT + "m");
    settings.put("taskmanager.memory.network.min", NETWORK_MEMORY);
    settings.put("taskmanager.memory.network.max", NETWORK_MEMORY);
    settings.put("taskmanager.memory.framework.off-heap.batch-shuffle.size", "8m");
    settings.put("taskmanager.network.sort-shuffle.min-buffers", "16");
    settings.put("state.backend.rocksdb.memory.fixed-per-tm", "128m");
    // All components share this process, so a missed heartbeat only means that it was paused.
    settings.put("heartbeat.timeout", "1 d");
    // By default, a task that ignores its cancellation stops the TaskManager with all other jobs.
    settings.put("task.cancellation.timeout", "0 ms");
    settings.put("slot.request.timeout", "1 min");
    settings.put("slotmanager.requirement-check.delay", "0 ms");
    settings.put("slotmanager.declare-need-resource.delay", "0 ms");
    return settings;
  }

  private static void createKeyStore(Path file) throws IOException, GeneralSecurityException {
    Instant now = Instant.now();
    CertificateAuthority authority =
        CertificateAuthority.create("Milena SQL CA", now, CERTIFICATE_VALIDITY);
    CertificateAuthority.Identity identity =
        authority.issue("Milena SQL", List.of(LOOPBACK, "localhost"), now, CERTIFICATE_VALIDITY);
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    store.setCertificateEntry("ca", authority.certificate());
    store.setKeyEntry(
        "flink",
        identity.key(),
        KEY_STORE_PASSWORD.toCharArray(),
        identity.chain().toArray(Certificate[]::new));
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    store.store(bytes, KEY_STORE_PASSWORD.toCharArray());
    AtomicFileWriter.write(file, bytes.toByteArray());
  }

  @Override
  public int parallelism(int wanted, boolean isExplicit, int held) {
    int available = Math.min(PARALLELISM_MAX, Math.max(1, held) + Math.max(0, freeSlots.get()));
    return Math.min(isExplicit ? wanted : Math.min(wanted, CORES), available);
  }

  @Override
  public Map<String, String> prepare(JobContext job) {
    return Map.of();
  }

  /** The job ends only after Flink has stopped changing its directory. */
  @Override
  public RunningJob submitPersistent(PlannedJob job, Supplier<Credentials.Token> tokens) {
    return submit(job, cluster().cleanupOf(job.graph().getJobID()));
  }

  /** Submits a job that has no checkpoints. */
  public LocalJob submit(PlannedJob job) {
    return submit(job, CompletableFuture.completedFuture(null));
  }

  /** Starts a query that needs no Flink. The heap limits it like a job. */
  public LocalJob scan(StreamScan scan) {
    ScanJob job = new ScanJob(scan);
    scan.context().register();
    jobs.add(job);
    var _ =
        job.end()
            .thenRun(() -> {
              jobs.remove(job);
              scan.context().unregister();
            });
    job.start();
    return job;
  }

  private EmbeddedJob submit(PlannedJob job, CompletableFuture<Void> cleanup) {
    ForgetfulCluster cluster = cluster();
    JobContext context = job.context();
    context.register();
    try {
      JobID id =
          StatementException.await(cluster.submitJob(job.graph()), "start the query").getJobID();
      EmbeddedJob running = new EmbeddedJob(cluster, id, context, cleanup);
      jobs.add(running);
      int sharedSlots = job.parallelism() - 1;
      freeSlots.addAndGet(-sharedSlots);
      if (job.graph().getJobType() == JobType.STREAMING) {
        running.end().thenRunAsync(this::collectEndedJobs);
      }
      running
          .end()
          .thenRun(() -> {
            jobs.remove(running);
            freeSlots.addAndGet(sharedSlots);
            context.unregister();
          });
      return running;
    } catch (RuntimeException failure) {
      cleanup.cancel(false);
      context.unregister();
      throw failure;
    }
  }

  /**
   * Flink's timer service has a finalizer, so each ended task survives one full collection. The JVM
   * takes these tasks for live data and enlarges the heap, which delays the next collection, so
   * that even more of them survive it. Regular collections limit their number.
   */
  private void collectEndedJobs() {
    if (endedJobs.incrementAndGet() % JOBS_PER_COLLECTION == 0) {
      System.gc();
    }
  }

  /**
   * Replaces the TaskManager if a fatal error has stopped it, which has failed its jobs.
   *
   * @return whether jobs can run; if not, the process must be restarted
   */
  public boolean repair() {
    if (started.state() != Future.State.SUCCESS) {
      return !started.isDone();
    }
    ForgetfulCluster cluster = cluster();
    try {
      if (!hasTaskManager(cluster)) {
        LOG.error("Flink's TaskManager has stopped after a fatal error. Starting another one.");
        cluster.startTaskManager();
        awaitTaskManager(cluster);
      }
      return true;
    } catch (Exception failure) {
      // A request can also time out because the process was paused.
      LOG.error("Cannot check or start Flink's TaskManager", failure);
      return cluster.isRunning() && failure.getCause() instanceof TimeoutException;
    }
  }

  private static boolean hasTaskManager(ForgetfulCluster cluster) {
    return StatementException.await(cluster.getResourceOverview(), "query Flink")
            .getNumberTaskManagers()
        > 0;
  }

  @Override
  public void close() {
    var _ = StatementException.await(cluster().closeAsync(), "stop Flink");
  }
}
