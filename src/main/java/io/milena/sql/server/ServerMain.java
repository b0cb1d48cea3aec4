package io.milena.sql.server;

import com.sun.net.httpserver.HttpServer;
import io.milena.common.ProcessLocale;
import io.milena.common.files.AtomicFileWriter;
import io.milena.common.files.PidFile;
import io.milena.sql.catalog.Metastore;
import io.milena.sql.client.ServerDirectory;
import io.milena.sql.embedded.EmbeddedFlink;
import io.milena.sql.engine.Engine;
import io.milena.sql.engine.WarmUp;
import io.milena.sql.kafka.StatementException;
import java.io.IOException;
import java.net.BindException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.utils.Utils;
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
    Engine engine =
        new Engine(
            flink,
            metastore,
            users::named,
            serverId(directory),
            directory.checkpoints(),
            ServerMain::halt);
    RestApi api = new RestApi(engine, users, settings);
    Executor requests =
        Executors.newCachedThreadPool(
            Thread.ofPlatform().name("sql-request-", 1).daemon().factory());
    NodeRelay relay =
        new NodeRelay(
            settings.serviceId(),
            users.operator().cluster().admin(),
            users::operatorClient,
            requests,
            api::handle);
    Runtime.getRuntime()
        .addShutdownHook(new Thread(() -> stop(http, relay, engine), "sql-shutdown"));

    http.createContext("/", api);
    http.setExecutor(requests);
    http.start();
    relay.start();
    String url =
        "http://"
            + Utils.formatAddress(
                http.getAddress().getAddress().getHostAddress(), http.getAddress().getPort());
    directory.writeEndpoint(new ServerDirectory.Endpoint(url, token));
    log().info("The SQL server is ready at {}", url);
    System.out.printf("SQL server is ready at %s (pid %d)%n", url, ProcessHandle.current().pid());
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

  private static void stop(HttpServer http, NodeRelay relay, Engine engine) {
    relay.close();
    http.stop(0);
    engine.close();
    log().info("The SQL server has stopped");
  }

  static void halt() {
    log()
        .error(
            "Flink has stopped after a fatal error. The persistent queries resume at the next"
                + " start.");
    Runtime.getRuntime().halt(EXIT_FAILURE);
  }
}
