package io.milena.sql.server;

import static java.util.Objects.requireNonNull;

import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.milena.common.ProcessLocale;
import io.milena.common.files.AtomicFileWriter;
import io.milena.common.files.PidFile;
import io.milena.sql.catalog.Metastore;
import io.milena.sql.client.ServerDirectory;
import io.milena.sql.embedded.EmbeddedFlink;
import io.milena.sql.engine.Engine;
import io.milena.sql.engine.QueryHost;
import io.milena.sql.engine.Rehearsal;
import io.milena.sql.engine.WarmUp;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.recovery.BucketFileSystem;
import io.milena.sql.recovery.CheckpointImport;
import io.milena.sql.recovery.Location;
import io.milena.sql.remote.RemoteFlink;
import io.milena.tier.store.StoreFailures;
import java.io.IOException;
import java.net.BindException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The entry point of the SQL server. Its only argument is the {@link ServerDirectory}, to which
 * {@code sql start} has written the settings.
 */
public final class ServerMain {

  private static final int EXIT_FAILURE = 1;
  private static final int EXIT_USAGE = 2;
  private static final int TOKEN_BYTES = 32;
  private static final int CONNECTIONS_MAX = 256;

  private ServerMain() {}

  public static void main(String[] arguments) {
    ProcessLocale.useEnglish();
    ServerDirectory directory = new ServerDirectory(Path.of(arguments[0]));
    System.setProperty("milena.sql.log", directory.log().toString());
    System.setProperty("logback.configurationFile", "logback-sql.xml");
    try {
      lock(directory);
      start(directory, ServerSettings.of(directory.readSettings()));
    } catch (Exception | LinkageError failure) {
      log().error("The SQL server cannot start", failure);
      System.err.println(
          "milena: the SQL server cannot start: "
              + StatementException.describe(failure)
              + (failure instanceof BindException ? ": choose another port with --listen" : ""));
      System.exit(failure instanceof ConfigException ? EXIT_USAGE : EXIT_FAILURE);
    }
  }

  /** Returns the logger, which must not be created before logging is configured. */
  private static Logger log() {
    return LoggerFactory.getLogger(ServerMain.class);
  }

  private static void lock(ServerDirectory directory) throws IOException {
    if (!new PidFile(directory.pid()).acquire()) {
      throw new IOException("another server is already running in " + directory.path());
    }
    Files.deleteIfExists(directory.ready());
  }

  private static void start(ServerDirectory directory, ServerSettings settings) throws Exception {
    Utils.delete(directory.temporary().toFile());
    Files.createDirectories(directory.temporary());
    System.setProperty("sun.net.httpserver.nodelay", "true");
    System.setProperty("jdk.httpserver.maxConnections", Integer.toString(CONNECTIONS_MAX));
    HttpServer http = HttpServer.create(settings.listener(), 0);

    String token = newToken();
    Users users = new Users(settings, token);
    Metastore metastore = new Metastore(users.operator().cluster(), settings.serviceId());
    var _ = metastore.read(); // Fail now if the credentials or the permissions are wrong.
    EmbeddedFlink flink =
        EmbeddedFlink.start(directory.path().resolve("flink.jks"), directory.temporary());
    WarmUp.run(flink, users.operator().cluster());
    QueryHost host = host(directory, settings, flink, users.operator().cluster());
    LeaderElection election = elect(host, settings, metastore, users);
    Executor requests =
        Executors.newCachedThreadPool(
            Thread.ofPlatform().name("sql-request-", 1).daemon().factory());
    AtomicReference<HttpHandler> handler = new AtomicReference<>(RestApi::rejectAsStandby);
    http.createContext("/", exchange -> requireNonNull(handler.get()).handle(exchange));
    http.setExecutor(requests);
    http.start();
    String url =
        "http://"
            + Utils.formatAddress(
                http.getAddress().getAddress().getHostAddress(), http.getAddress().getPort());
    if (election != null) {
      if (!election.isElected()) {
        announce(directory, new ServerDirectory.Endpoint(url, token, true));
        Rehearsal.start(metastore, users.operator().cluster(), election::isElected);
      }
      election.awaitElection();
      log().info("This server runs the queries in {}", host.serverId());
    }

    Optional.ofNullable(host.cluster()).ifPresent(RemoteFlink::startSweeping);
    Engine engine = new Engine(flink, metastore, users::named, host, ServerMain::halt);
    RestApi api = new RestApi(engine, users, settings);
    NodeRelay relay =
        new NodeRelay(
            settings.serviceId(),
            users.operator().cluster().admin(),
            users::operatorClient,
            requests,
            api::handle);
    Runtime.getRuntime()
        .addShutdownHook(new Thread(() -> stop(http, relay, engine, election), "sql-shutdown"));
    handler.set(api);
    relay.start();
    announce(directory, new ServerDirectory.Endpoint(url, token, false));
  }

  private static QueryHost host(
      ServerDirectory directory, ServerSettings settings, EmbeddedFlink embedded, Cluster cluster)
      throws Exception {
    ScalingSettings scaling = settings.scaling();
    // The servers of a restored copy of the cluster must not take over from those of the original.
    Location shared =
        scaling.checkpoints() == null ? null : scaling.checkpoints().resolve(cluster.id());
    return new QueryHost(
        serverId(directory),
        directory.checkpoints(),
        shared,
        embedded,
        shared == null || scaling.flink().isEmpty()
            ? null
            : new RemoteFlink(scaling.flink(), settings.client(), shared.url()),
        scaling.history());
  }

  /** Returns null if the server shares no checkpoints, and is therefore always active. */
  private static @Nullable LeaderElection elect(
      QueryHost host, ServerSettings settings, Metastore metastore, Users users) {
    Location shared = host.shared();
    if (shared == null) {
      return null;
    }
    Optional.ofNullable(settings.scaling().endpoint()).ifPresent(BucketFileSystem::useEndpoint);
    try {
      new CheckpointImport(host.directoryId(), host.directory(), shared).run(metastore);
      return new LeaderElection(
          shared,
          host.directoryId(),
          users.operator().cluster().admin(),
          metastore,
          ServerMain::abdicate);
    } catch (IOException failure) {
      throw new StatementException(
          "the checkpoints in %s are unavailable: %s"
              .formatted(shared, StoreFailures.describe(failure)),
          failure);
    }
  }

  private static void announce(ServerDirectory directory, ServerDirectory.Endpoint endpoint)
      throws IOException {
    directory.writeEndpoint(endpoint);
    log().info("The SQL server is {} at {}", endpoint.state(), endpoint.url());
    System.out.printf(
        "SQL server is %s at %s (pid %d)%n",
        endpoint.state(), endpoint.url(), ProcessHandle.current().pid());
  }

  private static String newToken() {
    byte[] bytes = new byte[TOKEN_BYTES];
    new SecureRandom().nextBytes(bytes);
    return HexFormat.of().formatHex(bytes);
  }

  /** Returns the ID of the directory, which ties persistent queries to their checkpoints. */
  private static String serverId(ServerDirectory directory) throws IOException {
    Path file = directory.path().resolve("server.id");
    if (!Files.exists(file)) {
      AtomicFileWriter.write(file, UUID.randomUUID() + "\n");
    }
    return Files.readString(file).strip();
  }

  private static void stop(
      HttpServer http, NodeRelay relay, Engine engine, @Nullable LeaderElection election) {
    relay.close();
    http.stop(0);
    engine.close();
    if (election != null) {
      election.release();
    }
    log().info("The SQL server has stopped");
  }

  /** Stops all jobs and statements at once. The process that replaces this one is a standby. */
  private static void abdicate() {
    log().warn("Another SQL server has taken over the queries. Restarting as its standby.");
    Runtime.getRuntime().halt(EXIT_FAILURE);
  }

  static void halt() {
    log()
        .error(
            "Flink has stopped after a fatal error. The persistent queries resume at the next"
                + " start.");
    Runtime.getRuntime().halt(EXIT_FAILURE);
  }
}
