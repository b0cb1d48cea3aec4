package io.milena.node.debug;

import io.milena.cli.Connection;
import io.milena.cli.DataDirectory;
import io.milena.cli.ImplicitClientSettings;
import io.milena.cli.Installation;
import io.milena.common.files.LogTail;
import io.milena.network.transport.TlsContext;
import io.milena.node.Banner;
import io.milena.node.settings.ShareableSettings;
import io.milena.node.settings.StartOptions;
import io.milena.security.ClusterSecret;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.config.SaslConfigs;

/** Collects the diagnostics of a node on this machine. The node may be running, hung or stopped. */
final class LocalNode {

  /** How much of the end of the log is collected. */
  private static final int LOG_BYTES_MAX = 8 * 1024 * 1024;

  private final DataDirectory data;
  private final Optional<ProcessHandle> process;
  private final Optional<ShareableSettings> settings;

  LocalNode(DataDirectory data) {
    this.data = data;
    this.process = data.runningNode();
    this.settings = readSettings();
  }

  /** Returns the node's addresses, or empty unless it is ready. */
  Optional<Banner> banner() {
    return process.flatMap(node -> Banner.read(data, node));
  }

  /** The reason for a failure is not reported, because a parser's message may quote a secret. */
  private Optional<ShareableSettings> readSettings() {
    try {
      List<String> arguments =
          process.map(DataDirectory::nodeArguments).orElseGet(this::defaultArguments);
      return Optional.of(
          ShareableSettings.of(
              StartOptions.parse(arguments.toArray(String[]::new)), environment()));
    } catch (RuntimeException unreadable) {
      return Optional.empty();
    }
  }

  private List<String> defaultArguments() {
    List<String> arguments = new ArrayList<>(List.of("--data", data.path().toString()));
    Stream.of(Installation.current().config("milena.conf"), data.path().resolve("milena.conf"))
        .filter(Files::exists)
        .forEach(file -> arguments.addAll(List.of("--config", file.toString())));
    return arguments;
  }

  /**
   * Returns the environment of the node's process, to which its settings may refer, or else this
   * one.
   */
  private Map<String, String> environment() {
    Map<String, String> variables = new HashMap<>(System.getenv());
    for (String entry :
        process
            .map(node -> read(Path.of("/proc", Long.toString(node.pid()), "environ")))
            .orElse("")
            .split("\0", -1)) {
      String[] pair = entry.split("=", 2);
      if (pair.length == 2) {
        variables.put(pair[0], pair[1]);
      }
    }
    return variables;
  }

  /** Adds the secrets in the node's settings and data directory. */
  void addSecretsTo(Redactor redactor) {
    settings.ifPresent(known -> known.hidden().forEach(redactor::add));
    String secrets = read(data.path().resolve("metadata/cluster.secret"));
    Stream.of(secrets.split(ClusterSecret.REPLACEMENT, 2)).forEach(redactor::add);
    read(data.path().resolve(ImplicitClientSettings.FILE_NAME))
        .lines()
        .filter(line -> line.startsWith(SaslConfigs.SASL_JAAS_CONFIG))
        .forEach(line -> Redactor.jaasOption(line, "password").ifPresent(redactor::add));
  }

  private static String read(Path file) {
    try {
      return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    } catch (IOException absent) {
      return "";
    }
  }

  /**
   * Adds the node's files to a bundle.
   *
   * @param connection provides the credentials for the HTTP port
   */
  void collect(Bundle bundle, Connection connection) throws IOException {
    String prefix = data.path().getFileName() + "/";
    if (settings.isPresent()) {
      bundle.add(prefix + "settings.txt", () -> lines(settings.get().shown()));
      bundle.add(prefix + "milena.log", this::log);
      if (Files.exists(data.jvmOutput())) {
        bundle.add(prefix + "milena.out", () -> LogTail.read(data.jvmOutput(), LOG_BYTES_MAX));
      }
    } else {
      bundle.skip(
          prefix + "settings.txt",
          "a configuration file is malformed or cannot be read from this directory");
      bundle.skip(
          prefix + "milena.log",
          "the secrets in the settings are unknown, so they could not be removed from it");
    }
    for (Path file : gcLogs()) {
      bundle.add(
          prefix + file.getFileName(),
          () -> new String(LogTail.lastBytes(file, LOG_BYTES_MAX), StandardCharsets.UTF_8));
    }
    bundle.add(prefix + "threads.txt", () -> jcmd("Thread.print", connection.timeout()));
    bundle.add(prefix + "heap.txt", () -> jcmd("GC.heap_info", connection.timeout()));
    bundle.add(prefix + "metrics.txt", () -> metrics(connection));
  }

  /** Includes the rotated files, because each start begins a new one. */
  private List<Path> gcLogs() {
    Stream<Path> rotated =
        IntStream.range(0, 10).mapToObj(digit -> Path.of(data.gcLog() + "." + digit));
    return Stream.concat(Stream.of(data.gcLog()), rotated).filter(Files::exists).toList();
  }

  static String lines(Map<String, String> values) {
    return values.entrySet().stream()
        .map(entry -> entry.getKey() + " = " + entry.getValue() + "\n")
        .collect(Collectors.joining());
  }

  private String log() throws IOException {
    if (!Files.exists(data.log())) {
      throw new IOException(
          "the node logs to its standard output: attach the output of journalctl, docker logs or"
              + " kubectl logs");
    }
    return LogTail.read(data.log(), LOG_BYTES_MAX);
  }

  private String jcmd(String command, Duration timeout) throws IOException, InterruptedException {
    long pid = process.orElseThrow(() -> new IOException("the node is not running")).pid();
    Process jcmd =
        new ProcessBuilder(
                Installation.java().resolveSibling("jcmd").toString(), Long.toString(pid), command)
            .redirectErrorStream(true)
            .start();
    var _ =
        jcmd.onExit()
            .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
            .exceptionally(_ -> jcmd.destroyForcibly());
    String output = new String(jcmd.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (jcmd.waitFor() != 0) {
      throw new IOException(
          "jcmd failed or timed out: " + output.lines().limit(2).collect(Collectors.joining(" ")));
    }
    return output;
  }

  private String metrics(Connection connection) throws IOException, InterruptedException {
    Banner node = banner().orElseThrow(() -> new IOException("the node is not ready"));
    String url =
        node.localHttpUrl().orElseThrow(() -> new IOException("the node has no HTTP port"));
    Map<String, String> client = connection.userProperties();
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(url + "/metrics")).timeout(connection.timeout());
    String login = client.getOrDefault(SaslConfigs.SASL_JAAS_CONFIG, "");
    Redactor.jaasOption(login, "password")
        .ifPresent(password -> {
          String pair = Redactor.jaasOption(login, "username").orElse("") + ":" + password;
          request.header(
              "Authorization",
              "Basic " + Base64.getEncoder().encodeToString(pair.getBytes(StandardCharsets.UTF_8)));
        });
    HttpClient.Builder builder = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
    if (url.startsWith("https:")) {
      builder.sslContext(TlsContext.ofClient(client).sslContext());
    }
    try (HttpClient http = builder.build()) {
      HttpResponse<String> response =
          http.send(request.build(), HttpResponse.BodyHandlers.ofString());
      if (response.statusCode() != 200) {
        throw new IOException(
            "GET /metrics returned " + response.statusCode() + ": " + response.body().strip());
      }
      return response.body();
    }
  }
}
