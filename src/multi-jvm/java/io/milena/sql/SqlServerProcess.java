package io.milena.sql;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.NodeProcesses;
import io.milena.cli.Connection;
import io.milena.cli.service.LocalService;
import io.milena.connect.Scripts;
import io.milena.http.peer.HttpAddressApi;
import io.milena.network.peer.PrivateClient;
import io.milena.node.Await;
import io.milena.sql.cli.SqlLibraries;
import io.milena.sql.client.ServerDirectory;
import io.milena.sql.client.SqlClient;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Utils;

/**
 * A SQL server that {@code bin/milena} has started. Flink cannot run in the JVM of the tests, and
 * takes about 15 CPU seconds to start, so tests use {@link #shared} unless they stop the server.
 */
public final class SqlServerProcess implements AutoCloseable {

  /** A setting for the nodes of tests whose records have timestamps in 1970. */
  static final String NO_RETENTION = "log.retention.ms=-1";

  /** A commit marker would roll a segment from 1970, whose updates compaction would then remove. */
  private static final String NO_ROLLING = "log.roll.ms=" + Duration.ofDays(36_500).toMillis();

  private static SqlServerProcess shared;

  private final ServerDirectory directory;
  private final String bootstrap;
  private Scripts scripts;
  private final Map<String, Object> clientSettings = new HashMap<>();

  /** Creates a server without starting it. */
  public SqlServerProcess(Path data, String bootstrap, String... jvmFlags) {
    clientSettings.put("bootstrap.servers", bootstrap);
    this.directory = new ServerDirectory(data);
    ServerLogCheck.watch(directory.log());
    this.bootstrap = bootstrap;
    this.scripts =
        new Scripts(
            Map.of(
                "MILENA_SQL_DATA",
                data.toString(),
                "MILENA_BOOTSTRAP",
                bootstrap,
                "MILENA_SQL_OPTS",
                "-XX:TieredStopAtLevel=1 " + String.join(" ", jvmFlags)));
  }

  /**
   * Returns the server that all tests of this JVM share, with a node of its own. Each test must use
   * its own names, and terminate its queries. Their logs are in {@code target/sql-test}.
   *
   * <p>{@code -Dmilena.sql.data=DIR} selects a server that is already running instead.
   */
  public static synchronized SqlServerProcess shared() throws Exception {
    String running = System.getProperty("milena.sql.data");
    if (shared == null && running != null) {
      shared =
          new SqlServerProcess(
              Path.of(running),
              new ServerDirectory(Path.of(running)).readSettings().get("bootstrap.servers"));
    } else if (shared == null) {
      Path home = Path.of("target", "sql-test").toAbsolutePath();
      Utils.delete(home.toFile());
      SqlServerProcess server =
          new SqlServerProcess(
              home.resolve("server"),
              NodeProcesses.start(
                      home.resolve("node"), "milena.http=127.0.0.1:0", NO_RETENTION, NO_ROLLING)
                  .bootstrap());
      server.start();
      shared = server;
    }
    return shared;
  }

  /** Adds variables to the environment of the server and of the commands. */
  public void setEnvironment(Map<String, String> variables) {
    Map<String, String> all = new HashMap<>(scripts.environment());
    all.putAll(variables);
    scripts = new Scripts(all);
  }

  /** Starts or restarts the server, and waits until it is ready. */
  public void start(String... options) throws Exception {
    // A test run that is interrupted must not leave a server behind.
    Runtime.getRuntime().addShutdownHook(new Thread(this::sendKill));
    command(0, "sql start --daemon", options);
  }

  /** Like {@link #start}, with the built checkout of another release. */
  public void startRelease(Path checkout) throws Exception {
    Runtime.getRuntime().addShutdownHook(new Thread(this::sendKill));
    var _ = SqlLibraries.install(checkout);
    new Scripts(
            Map.of(
                "MILENA_SQL_DATA",
                directory.path().toString(),
                "MILENA_BOOTSTRAP",
                bootstrap,
                "MILENA_SQL_LIBRARIES",
                SqlLibraries.install().getParent().toString()))
        .run(0, checkout.resolve("bin/milena") + " sql start --daemon");
  }

  /**
   * Runs {@code bin/milena} for this server's cluster, asserts the exit code and returns the
   * output.
   */
  public String command(int exitCode, String words, String... more) throws Exception {
    return scripts.run(exitCode, "bin/milena " + words, more);
  }

  /** Runs a script that uses this server, asserts that it succeeds, and returns its output. */
  public String script(String path) throws Exception {
    return scripts.run(0, path);
  }

  /** Allows the errors in the log that contain one of some texts. Any other one fails a test. */
  public void expectErrors(String... texts) {
    ServerLogCheck.watch(directory.log(), texts);
  }

  public String bootstrap() {
    return bootstrap;
  }

  public ServerDirectory directory() {
    return directory;
  }

  /** Returns a new session of the operator. */
  public SqlClient client() throws IOException {
    return SqlClient.of(directory.readEndpoint());
  }

  /** Returns the URL of the HTTP port of the cluster's node, which must not be secured. */
  public String nodeUrl() throws IOException {
    return HttpAddressApi.request(
            PrivateClient.ANONYMOUS, Connection.parseAll(bootstrap).getFirst(), 60_000)
        .orElseThrow();
  }

  /** Runs a query to its end, and returns its rows as JSON arrays, followed by its warnings. */
  public static List<String> rows(SqlClient client, String query) throws IOException {
    try (SqlClient.Result result = client.query(query)) {
      return next(result, Integer.MAX_VALUE);
    }
  }

  /** Waits for rows or warnings. A deleted row has the prefix "-". */
  public static List<String> next(SqlClient.Result result, int count) throws IOException {
    List<String> rows = new ArrayList<>();
    for (JsonNode message; rows.size() < count && (message = result.next()) != null; ) {
      if (message.has("row")) {
        rows.add(
            (message.at("/row/tombstone").asBoolean() ? "-" : "") + message.at("/row/columns"));
      } else if (message.has("warning")) {
        rows.add(message.path("warning").asText());
      }
    }
    return rows;
  }

  /** Returns the entry of SHOW QUERIES for the query that writes to a stream or table. */
  public JsonNode query(String sink) throws IOException {
    return client()
        .execute("SHOW QUERIES")
        .at("/0/queries")
        .valueStream()
        .filter(query -> query.at("/sinks/0").asText().equals(sink))
        .findFirst()
        .orElseThrow();
  }

  /** Waits until the last failure of a query contains a text. */
  public void awaitFailure(String sink, String reason) {
    Await.await(sink + " fails")
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofMillis(250))
        .untilAsserted(() ->
            assertThat(query(sink).at("/queryErrors/0/errorMessage").asText()).contains(reason));
  }

  /** Sets the credentials of the Kafka clients that this class creates. */
  public void authenticateWith(Map<String, String> credentials) {
    clientSettings.putAll(credentials);
    clientSettings.put("bootstrap.servers", bootstrap);
  }

  /** Returns the password that {@link #createUser} sets. It needs escaping. */
  public static String password(String user) {
    return user + "'s \"secret\\";
  }

  /**
   * Creates a user who may use the topics that begin with the user's name, and exactly-once
   * queries. Returns a session of that user.
   */
  public SqlClient createUser(Admin admin, String name) throws Exception {
    ScramCredentialInfo scram = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096);
    admin
        .alterUserScramCredentials(
            List.of(new UserScramCredentialUpsertion(name, scram, password(name))))
        .all()
        .get();
    allow(admin, name, AclOperation.ALL, ResourceType.TOPIC, name);
    allow(admin, name, AclOperation.ALL, ResourceType.TRANSACTIONAL_ID, "milena-sql-" + name + "-");
    return SqlClient.of(directory.readEndpoint().url(), name, password(name));
  }

  /** Allows an operation on the resources whose names have a prefix. */
  public static AclBinding allow(
      Admin admin, String user, AclOperation operation, ResourceType type, String prefix)
      throws Exception {
    AclBinding acl =
        new AclBinding(
            new ResourcePattern(type, prefix, PatternType.PREFIXED),
            new AccessControlEntry("User:" + user, "*", operation, AclPermissionType.ALLOW));
    admin.createAcls(List.of(acl)).all().get();
    return acl;
  }

  /** Returns the class path of the running server. */
  public List<String> classPath() throws IOException {
    List<String> arguments =
        List.of(
            Files.readString(Path.of("/proc/" + process().orElseThrow().pid() + "/cmdline"))
                .split("\0"));
    return List.of(arguments.get(arguments.indexOf("-cp") + 1).split(File.pathSeparator));
  }

  public Admin admin() {
    return Admin.create(clientSettings);
  }

  public KafkaProducer<String, String> producer() {
    return new KafkaProducer<>(clientSettings, new StringSerializer(), new StringSerializer());
  }

  /** Writes records to partition 0. The arguments alternate between keys and values. */
  public void produce(String topic, String... keysAndValues) throws Exception {
    try (KafkaProducer<String, String> producer = producer()) {
      for (int i = 0; i < keysAndValues.length; i += 2) {
        producer.send(new ProducerRecord<>(topic, 0, keysAndValues[i], keysAndValues[i + 1])).get();
      }
    }
  }

  /** Returns the committed records of partition 0 of a topic, as far as they are stable now. */
  public List<ConsumerRecord<String, String>> consume(String topic) {
    return consume(new TopicPartition(topic, 0));
  }

  /** Like {@link #consume(String)}, for any partition. */
  public List<ConsumerRecord<String, String>> consume(TopicPartition partition) {
    Map<String, Object> settings = new HashMap<>(clientSettings);
    settings.put("isolation.level", "read_committed");
    settings.put("auto.offset.reset", "earliest");
    settings.put("fetch.max.wait.ms", "20");
    try (KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(partition));
      long end = consumer.endOffsets(List.of(partition)).get(partition);
      List<ConsumerRecord<String, String>> records = new ArrayList<>();
      while (consumer.position(partition) < end) {
        consumer.poll(Duration.ofMillis(100)).forEach(records::add);
      }
      return records;
    }
  }

  /** Returns the process, if it is running. */
  public Optional<ProcessHandle> process() {
    return find(service()::pid);
  }

  /** Returns the process that restarts the server, if it is running. */
  public Optional<ProcessHandle> supervisor() {
    return find(service()::supervisorPid);
  }

  private LocalService service() {
    return new LocalService("SQL server", "sql", directory);
  }

  private static Optional<ProcessHandle> find(Callable<OptionalLong> pid) {
    try {
      return pid.call().stream().boxed().findFirst().flatMap(ProcessHandle::of);
    } catch (Exception failure) {
      throw new IllegalStateException(failure);
    }
  }

  /** Kills the server and its supervisor with SIGKILL, so that the server stays down. */
  public void kill() {
    sendKill();
    Await.until(() -> supervisor().or(this::process).isEmpty(), "the SQL server has exited");
  }

  private void sendKill() {
    supervisor()
        .ifPresent(supervisor -> {
          List<ProcessHandle> children = supervisor.children().toList();
          supervisor.destroyForcibly();
          children.forEach(ProcessHandle::destroyForcibly);
        });
    process().ifPresent(ProcessHandle::destroyForcibly);
  }

  @Override
  public void close() {
    kill();
  }
}
