package io.milena.sql.cli;

import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.cli.service.LocalService;
import io.milena.cli.service.LocalService.Mode;
import io.milena.sql.client.ServerDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Starts the SQL server. */
@Command(
    name = "start",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Start the SQL server: the process that runs queries.",
      "It connects to the cluster with your credentials. Set JVM flags in MILENA_SQL_OPTS, such as"
          + " -Xmx4g."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena sql start --daemon",
      "  bin/milena sql start --listen 127.0.0.1:8088 -o processing.guarantee=exactly_once_v2"
    })
final class StartCommand implements Callable<Integer> {

  @Option(
      names = "--daemon",
      description =
          "Run in the background, and restart after a crash. Return when the server is ready.")
  private boolean isDaemon;

  @Option(
      names = "--listen",
      paramLabel = "HOST:PORT",
      description = "Loopback address of the REST API. Default: a free port on 127.0.0.1.")
  private @Nullable String listen;

  @Option(
      names = "-o",
      paramLabel = "KEY=VALUE",
      description =
          "ksql.service.id, checkpoints.url, flink.url, or the default of a property for SET."
              + " Repeatable.")
  private Map<String, String> overrides = new LinkedHashMap<>();

  @Mixin private LocalServer server = new LocalServer();
  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() throws IOException, InterruptedException {
    ServerDirectory directory = server.directory();
    LocalService service = server.service();
    if (service.isActive()) {
      throw service.alreadyRunning();
    }
    LocalServer.requireCluster(connection);
    Map<String, String> settings = LocalServer.clientSettings(connection);
    if (listen != null) {
      settings.put(ServerDirectory.LISTENERS, "http://" + listen);
    }
    settings.putAll(overrides);
    keepCheckpoints(
        Files.exists(directory.settings()) ? directory.readSettings() : Map.of(), settings);
    String place = settings.get(ServerDirectory.CHECKPOINTS_URL);
    if (place != null && !overrides.containsKey(ServerDirectory.CHECKPOINTS_URL)) {
      output.note(
          "the checkpoints stay in %s ('-o checkpoints.url=' forgets that place)".formatted(place));
    }
    if (!server.start(isDaemon ? Mode.SUPERVISED : Mode.FOREGROUND, settings, output)) {
      throw service.alreadyRunning();
    }
    if (!isDaemon) {
      return ExitCode.OK;
    }
    long pid = service.pid().orElse(-1);
    ServerDirectory.Endpoint endpoint = directory.readEndpoint();
    String url = endpoint.url();
    if (output.isJson()) {
      output.json(
          Output.object().put("pid", pid).put("url", url).put("data", directory.path().toString()));
    } else {
      output.line("SQL server is %s at %s (pid %d)".formatted(endpoint.state(), url, pid));
    }
    return ExitCode.OK;
  }

  /**
   * Adds the shared checkpoints of the previous start, without which its queries would not run. A
   * given URL takes precedence, and an empty one removes them.
   */
  static void keepCheckpoints(Map<String, String> previous, Map<String, String> settings) {
    if (!settings.containsKey(ServerDirectory.CHECKPOINTS_URL)) {
      for (String name :
          List.of(ServerDirectory.CHECKPOINTS_URL, ServerDirectory.CHECKPOINTS_ENDPOINT)) {
        settings.computeIfAbsent(name, previous::get);
      }
    }
    settings.remove(ServerDirectory.CHECKPOINTS_URL, "");
  }
}
