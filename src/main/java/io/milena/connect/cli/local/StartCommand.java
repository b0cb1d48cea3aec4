package io.milena.connect.cli.local;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.cli.service.LocalService;
import io.milena.cli.service.LocalService.Mode;
import io.milena.cli.service.ServiceJava;
import io.milena.common.files.PropertiesFile;
import io.milena.connect.pipeline.PipelineFile;
import io.milena.connect.pipeline.WorkerDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Assembles a worker's configuration and starts the worker. */
@Command(
    name = "start",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Start a worker: the process that runs pipelines.",
      "Workers in one group share the work. Set JVM flags in MILENA_CONNECT_OPTS, such as"
          + " -Xmx2g."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena connect start --dir pipelines --daemon",
      "  bin/milena connect start --data second --listen 127.0.0.1:8084 --daemon"
    })
public final class StartCommand implements Callable<Integer> {

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description =
          "Directory of pipelines to watch: changed files are applied, and deleted files stop their"
              + " connectors.")
  private @Nullable Path pipelines;

  @Option(
      names = "--daemon",
      description = "Run in the background and return when the worker is ready.")
  private boolean isDaemon;

  @Option(
      names = "--standalone",
      description =
          "Run in standalone mode, with source offsets in a file. Pipelines that are not in --dir"
              + " are lost when the worker stops.")
  private boolean isStandalone;

  @Option(
      names = "--listen",
      paramLabel = "HOST:PORT",
      description =
          "Address of Connect's REST API, which workers also use to reach each other. Default:"
              + " 127.0.0.1:8083.")
  private @Nullable String listen;

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "Settings of the worker, as in Kafka's connect-distributed.properties.")
  private @Nullable Path file;

  @Option(
      names = "-o",
      paramLabel = "KEY=VALUE",
      description = "One setting of the worker. Repeatable.")
  private Map<String, String> overrides = new LinkedHashMap<>();

  @Mixin private LocalWorker worker = new LocalWorker();
  @Mixin private PluginDirectory plugins = new PluginDirectory();
  @Mixin private GroupOption group = new GroupOption();
  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() throws IOException, InterruptedException {
    WorkerDirectory directory = worker.directory();
    LocalService service = worker.service();
    if (service.isActive()) {
      throw service.alreadyRunning();
    }
    Map<String, String> settings = settings(directory);
    requireCluster(settings);

    List<String> command =
        WorkerJava.command(
            ServiceJava.flags(directory, "MILENA_CONNECT_OPTS"), "WorkerMain", directory.path());
    if (!service.start(isDaemon ? Mode.DAEMON : Mode.FOREGROUND, settings, command)) {
      throw service.alreadyRunning();
    }
    if (isDaemon && output.isJson()) {
      output.json(
          Output.object()
              .put("pid", service.pid().orElse(-1))
              .put("data", directory.path().toString()));
    } else if (isDaemon) {
      output.line(Files.readString(directory.ready()).strip());
    }
    return ExitCode.OK;
  }

  private Map<String, String> settings(WorkerDirectory directory) throws IOException {
    Map<String, String> settings = new HashMap<>();
    settings.put("bootstrap.servers", connection.bootstrap());
    settings.put("group.id", group.group().name());
    if (Files.isDirectory(plugins.path())) {
      settings.put("plugin.path", plugins.path().toString());
    }
    if (Files.exists(directory.credentials())) {
      settings.putAll(PropertiesFile.read(directory.credentials()));
    }
    if (file != null) {
      settings.putAll(PropertiesFile.read(file));
    }
    if (listen != null) {
      if (!listen.matches("[^/]+:\\d{1,5}")) {
        throw CliException.usage("--listen %s: expected HOST:PORT".formatted(listen));
      }
      settings.put("listeners", "http://" + listen);
    }
    if (pipelines != null) {
      if (!Files.isDirectory(pipelines)) {
        throw CliException.usage("--dir %s: no such directory".formatted(pipelines));
      }
      settings.put(WorkerDirectory.PIPELINES, PipelineFile.nameOf(pipelines));
    }
    if (isStandalone) {
      settings.put(WorkerDirectory.STANDALONE, "true");
    }
    settings.putAll(overrides);
    return settings;
  }

  /**
   * Fails early if the cluster is unreachable, which Connect would retry for a minute, or if the
   * worker lacks credentials. The worker never uses the caller's credentials.
   */
  private void requireCluster(Map<String, String> settings) {
    if (!connection.bootstrap().equals(settings.get("bootstrap.servers"))) {
      return;
    }
    boolean hasLogin = settings.containsKey("security.protocol");
    if (!hasLogin
        && !connection
            .userProperties()
            .getOrDefault("security.protocol", "PLAINTEXT")
            .equals("PLAINTEXT")) {
      throw CliException.usage(
          "the cluster is secured, and this worker has no credentials: create them with 'bin/milena connect grant%s', or specify them with --config"
              .formatted(pipelines == null ? "" : " " + pipelines));
    }
    connection.requireReachable(!hasLogin);
  }
}
