package io.milena.connect.worker;

import io.milena.common.Clock;
import io.milena.common.ProcessLocale;
import io.milena.common.files.AtomicFileWriter;
import io.milena.common.files.OsError;
import io.milena.common.files.OutputCap;
import io.milena.common.files.PidFile;
import io.milena.common.files.PropertiesFile;
import io.milena.common.files.TemporaryDirectory;
import io.milena.connect.converters.ClusterRegistry;
import io.milena.connect.copy.source.SourceGauge;
import io.milena.connect.dryrun.DryRunContext;
import io.milena.connect.pipeline.Causes;
import io.milena.connect.pipeline.ResolvedSecrets;
import io.milena.connect.pipeline.WorkerDirectory;
import io.milena.connect.pipeline.WorkerGroup;
import io.milena.connect.pipeline.message.Overview;
import io.milena.connect.pipeline.message.PipelineStatus;
import io.milena.connect.pipeline.message.WorkerReport;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.connect.runtime.Connect;
import org.apache.kafka.connect.runtime.WorkerConfig;
import org.apache.kafka.connect.runtime.distributed.DistributedConfig;
import org.apache.kafka.connect.runtime.standalone.StandaloneConfig;
import org.apache.kafka.connect.runtime.standalone.StandaloneHerder;
import org.eclipse.jetty.util.thread.ShutdownThread;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The entry point of a worker. Its only argument is the worker directory, to which {@code connect
 * start} has written the settings.
 */
public final class WorkerMain {

  private static final Logger LOG = LoggerFactory.getLogger(WorkerMain.class);
  private static final Duration READY_PAUSE = Duration.ofMillis(20);
  private static final int EXIT_FAILURE = 1;
  private static final int EXIT_USAGE = 2;

  private WorkerMain() {}

  private static boolean isPortInUse(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof IOException io && OsError.of(io) == OsError.EADDRINUSE) {
        return true;
      }
    }
    return false;
  }

  public static void main(String[] arguments) {
    ProcessLocale.useEnglish();
    TemporaryDirectory.retain();
    WorkerDirectory directory = new WorkerDirectory(Path.of(arguments[0]));
    TaskErrorAppender taskErrors = new TaskErrorAppender();
    WorkerLogs.open(directory, taskErrors, Boolean.getBoolean("milena.debug"));
    try {
      lockDirectory(directory);
      OutputCap.keep(directory.output(), Clock.system());
      run(directory, taskErrors);
    } catch (IOException | ExecutionException | InterruptedException | RuntimeException failure) {
      LOG.error("The worker cannot start", failure);
      String cause = Causes.summary(failure);
      System.err.println(
          "milena: the worker cannot start: "
              + cause
              + (isPortInUse(failure) ? ": choose another port with --listen" : ""));
      System.exit(failure instanceof ConfigException ? EXIT_USAGE : EXIT_FAILURE);
    }
  }

  private static void lockDirectory(WorkerDirectory directory) throws IOException {
    if (!new PidFile(directory.pid()).acquire()) {
      throw new IOException("another worker is already running in " + directory.path());
    }
  }

  private static void run(WorkerDirectory directory, TaskErrorAppender taskErrors)
      throws IOException, ExecutionException, InterruptedException {
    Map<String, String> given =
        WorkerSettings.of(PropertiesFile.read(directory.settings()), directory);
    given.forEach(ResolvedSecrets::rememberOwn);
    boolean isStandalone = WorkerSettings.isStandalone(given);
    WorkerGroup group = WorkerSettings.group(given);
    Map<String, Object> client = WorkerSettings.client(WorkerDirectory.resolved(given));
    Admin admin = Admin.create(client);
    Map<String, String> resolved = WorkerDirectory.resolved(given);
    ClusterRegistry.use(resolved, new RegistryDiscovery(admin, resolved)::urls);
    WorkerTopics topics = new WorkerTopics(group, admin, client, isStandalone);
    rejectMixedModes(topics.join(), given);

    Map<String, SourceGauge> gauges = new ConcurrentHashMap<>();
    Connect<?> connect = new WorkerStartup(given, client, gauges).start();
    // Connect's own hook stops the REST server. If Jetty's hook destroyed the server meanwhile,
    // Connect would wait for it forever, and never stop its tasks or commit their offsets.
    Runtime.getRuntime().removeShutdownHook(ShutdownThread.getInstance());
    if (connect.herder() instanceof StandaloneHerder alone) {
      alone.ready();
    }
    while (!connect.herder().isReady()) {
      Thread.sleep(READY_PAUSE);
    }
    WorkerConfig settings =
        isStandalone ? new StandaloneConfig(given) : new DistributedConfig(given);
    DryRunContext worker =
        new DryRunContext(
            connect.herder(),
            settings,
            group,
            admin,
            client,
            WorkerSettings.authenticationSettings(given));
    URI address = connect.rest().advertisedUrl();
    List<PipelineStatus> pipelines =
        new WorkerBackgroundTasks(
                worker,
                topics,
                new Operations(worker, new LocalRestClient(settings, address)),
                taskErrors,
                new SkippedRecords(worker.id(), directory.skippedRecords()),
                gauges)
            .begin();
    LOG.info("Worker {} of group {} is ready", worker.id(), group.name());
    String banner = banner(directory, address, pipelines);
    System.out.print(banner);
    AtomicFileWriter.writeWithoutSync(directory.ready(), banner);
    connect.awaitStop();
  }

  private static void rejectMixedModes(Overview others, Map<String, String> settings) {
    for (WorkerReport other : others.workers()) {
      boolean isFormerSelf = settings.getOrDefault("listeners", "").endsWith("//" + other.worker());
      if (!isFormerSelf && (other.standalone() || WorkerSettings.isStandalone(settings))) {
        throw new ConfigException(
            "a standalone worker cannot share a group, and worker %s is already in this one: choose another group with --group"
                .formatted(other.worker()));
      }
    }
  }

  private static String banner(
      WorkerDirectory directory, URI address, List<PipelineStatus> pipelines) {
    String names = pipelines.stream().map(PipelineStatus::name).collect(Collectors.joining(", "));
    String rejections =
        pipelines.stream()
            .filter(each -> each.state() == PipelineStatus.State.REJECTED)
            .map(each -> "Not applied: " + each.cause() + "\n")
            .collect(Collectors.joining());
    return """
    Connect worker is ready (pid %d)
      REST       %s
      data       %s
      pipelines  %s
    %s'bin/milena connect status' shows their status; 'connect stop' stops the worker.
    """
        .formatted(
            ProcessHandle.current().pid(),
            address,
            directory.path(),
            names.isEmpty() ? "none yet: 'bin/milena connect apply FILE'" : names,
            rejections);
  }
}
