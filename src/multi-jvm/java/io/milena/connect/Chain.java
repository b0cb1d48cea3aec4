package io.milena.connect;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.milena.NodeProcesses;
import io.milena.cli.Commands;
import io.milena.connect.pipeline.PipelineFile;
import io.milena.connect.pipeline.WorkerDirectory;
import io.milena.testing.process.FreePorts;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import org.apache.kafka.common.utils.Utils;

/** Runs examples/database-to-search on dedicated ports, with a secured node. */
final class Chain implements AutoCloseable {

  private static final String SERVICES = "examples/database-to-search/services ";
  private static final ObjectMapper JSON = new ObjectMapper();

  final Path pipelines;
  final int shopPort = FreePorts.next();
  final int searchPort = FreePorts.next();
  final Scripts scripts;
  final NodeProcess node;

  private final Path directory;
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final Map<String, Path> workers = new HashMap<>();

  Chain(Path directory) throws IOException {
    this.directory = directory;
    pipelines = Files.createDirectory(directory.resolve("pipelines"));
    node =
        NodeProcesses.create(
            directory.resolve("node"),
            NodeProcess.Location.onLoopback(),
            directory.resolve("node.out"),
            List.of(
                "milena.secure=true",
                "group.min.session.timeout.ms=1000",
                "group.initial.rebalance.delay.ms=0"));
    scripts =
        new Scripts(
            Map.of(
                "SHOP_DATA",
                directory.resolve("shop").toString(),
                "SHOP_PORT",
                "" + shopPort,
                "SEARCH_PORT",
                "" + searchPort,
                "SHOP_PASSWORD",
                "sesame42",
                "MILENA_BOOTSTRAP",
                node.bootstrap(),
                "MILENA_PLUGINS",
                "target/test-plugins",
                "MILENA_CONNECT_DATA",
                directory.resolve("first").toString()));
    for (PipelineFile file : PipelineFile.read(Path.of("examples/database-to-search/pipelines"))) {
      Files.writeString(
          pipelines.resolve(file.fileName()),
          file.text().replace("= 3306", "= " + shopPort).replace(":9200", ":" + searchPort));
    }
  }

  static void assumeMariaDb() throws IOException, InterruptedException {
    assumeTrue(
        new ProcessBuilder("bash", "-c", "PATH=$PATH:/usr/sbin; hash mariadbd mariadb")
                .start()
                .waitFor()
            == 0,
        "no MariaDB here: .ci/run installs mariadb-server-core and mariadb-client-core");
  }

  void grant(Path files) {
    milena(0, "connect grant %s --data %s".formatted(files, first().path()));
  }

  /** Starts everything except the workers. */
  void start() throws Exception {
    node.launch();
    try (ExecutorService beside = Executors.newVirtualThreadPerTaskExecutor()) {
      var services = beside.submit(() -> scripts.run(0, SERVICES + "start"));
      scripts.run(0, "bin/milena connect install debezium-mariadb jdbc");
      services.get();
    }
    node.awaitReady();
  }

  WorkerDirectory first() {
    return new WorkerDirectory(directory.resolve("first"));
  }

  /** Starts a worker whose failure is detected sooner than by default, and returns its ID. */
  String startWorker(String name, String... options) throws Exception {
    return startWorker(Map.of(), name, options);
  }

  String startWorker(Map<String, String> variables, String name, String... options)
      throws Exception {
    String id = "127.0.0.1:" + FreePorts.next();
    workers.put(id, directory.resolve(name));
    scripts
        .with(variables)
        .run(
            0,
            "bin/milena connect start --daemon --listen %s --data %s --config %s -o scheduled.rebalance.max.delay.ms=0 -o session.timeout.ms=4000 -o heartbeat.interval.ms=500 -o consumer.session.timeout.ms=4000 -o consumer.heartbeat.interval.ms=500"
                .formatted(id, workers.get(id), first().credentials()),
            options);
    return id;
  }

  void killWorker(String id) throws IOException {
    Scripts.killWorker(workers.get(id));
  }

  /** Runs a {@code milena} command as the administrator. */
  String milena(int exitCode, String words) {
    return Commands.run(
        exitCode,
        "%s --timeout 60 --bootstrap %s --command-config %s"
            .formatted(words, node.bootstrap(), node.data().resolve("client.properties"))
            .split(" "));
  }

  /** Reads a path of the node's HTTP port as the administrator. */
  String get(String path) throws IOException, InterruptedException {
    Properties admin = Utils.loadProps(node.data().resolve("client.properties").toString());
    return scripts.run(
        0,
        "curl -sS --cacert %s -u %s https://%s%s"
            .formatted(
                admin.get("ssl.truststore.location"),
                admin
                    .getProperty("sasl.jaas.config")
                    .replaceFirst(".*username=\"(.*?)\".*password=\"(.*?)\".*", "$1:$2"),
                node.http().replaceFirst(".*://", ""),
                path));
  }

  JsonNode status(String pipeline) throws IOException {
    return JSON.readTree(milena(0, "connect status --output json " + pipeline));
  }

  String text(String pipeline) throws IOException {
    return Files.readString(pipelines.resolve(pipeline + ".properties"));
  }

  String sql(String statements) throws Exception {
    return scripts.run(0, SERVICES + "sql", statements);
  }

  HttpResponse<String> http(String method, String url, String body, String... headers)
      throws Exception {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://" + url))
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .header("Content-Type", "application/json");
    return http.send(
        (headers.length == 0 ? request : request.headers(headers)).build(),
        HttpResponse.BodyHandlers.ofString());
  }

  String restPassword() throws IOException {
    return Utils.loadProps(first().credentials().toString())
        .getProperty(WorkerDirectory.REST_PASSWORD);
  }

  /** Calls Connect's REST API with its password. */
  HttpResponse<String> rest(String method, String url, String body) throws Exception {
    byte[] login = Utils.utf8("connect:" + restPassword());
    return http(
        method, url, body, "Authorization", "Basic " + Base64.getEncoder().encodeToString(login));
  }

  /** Returns the administrator's settings for a Kafka client. */
  Map<String, Object> client() throws IOException {
    Map<String, Object> settings =
        new HashMap<>(
            Utils.propsToMap(Utils.loadProps(node.data().resolve("client.properties").toString())));
    settings.put("bootstrap.servers", node.bootstrap());
    return settings;
  }

  JsonNode search(String method, String path, String body) throws Exception {
    return JSON.readTree(http(method, "127.0.0.1:" + searchPort + path, body).body());
  }

  /** Waits until the index contains exactly the rows of the table, and returns their number. */
  int awaitEqual() throws Exception {
    Set<String> rows =
        sql("SELECT CAST(HEX(id) AS UUID), prod_name, price, IFNULL(released, 'null') FROM"
                + " products")
            .lines()
            .skip(1)
            .collect(Collectors.toSet());
    await(() -> documents().equals(rows), "the index equals the table");
    return rows.size();
  }

  private Set<String> documents() throws Exception {
    search("POST", "/_refresh", "");
    return search("GET", "/products/_search?size=10000", "")
        .at("/hits/hits")
        .valueStream()
        .map(hit ->
            String.join(
                "\t",
                hit.path("_id").asText(),
                hit.at("/_source/name").asText(),
                hit.at("/_source/price").decimalValue().setScale(2).toString(),
                hit.at("/_source/released").asText()))
        .collect(Collectors.toSet());
  }

  void await(Callable<Boolean> condition, String description) throws Exception {
    Scripts.await(condition, () -> description + "\n" + milena(0, "connect status"));
  }

  @Override
  public void close() throws IOException, InterruptedException {
    for (Path worker : workers.values()) {
      Scripts.killWorker(worker);
    }
    node.close();
    http.close();
    scripts.run(0, SERVICES + "stop");
  }
}
