package io.milena.connect;

import io.milena.testing.process.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** A server from Debian's MariaDB package with a binlog, a database named shop, and a time zone. */
final class MariaDb implements AutoCloseable {

  final int port = FreePorts.next();
  private final Scripts scripts = new Scripts(Map.of("PATH", System.getenv("PATH") + ":/usr/sbin"));
  private final String user = System.getProperty("user.name");
  private final Path socket;
  private final Process server;

  MariaDb(Path directory) throws Exception {
    Chain.assumeMariaDb();
    socket = Files.createDirectories(directory).resolve("socket");
    String options =
        "--no-defaults --datadir=%s --user=%s".formatted(directory.resolve("data"), user);
    scripts.run(
        0,
        "env mariadb-install-db %s --skip-test-db --auth-root-socket-user=%s"
            .formatted(options, user));
    ProcessBuilder builder =
        new ProcessBuilder(
                "env mariadbd %s --socket=%s --bind-address=127.0.0.1 --port=%d --server-id=1 --log-bin=binlog --binlog-format=ROW --default-time-zone=+05:30 --character-set-server=utf8mb4"
                    .formatted(options, socket, port)
                    .split(" "))
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("log").toFile());
    builder.environment().putAll(scripts.environment());
    server = builder.start();
    Scripts.await(
        () -> Files.readString(directory.resolve("log")).contains("ready for connections"),
        () -> "MariaDB in " + directory);
    sql(
        "mysql",
        "CREATE DATABASE shop; CREATE DATABASE warehouse; CREATE USER debezium@'127.0.0.1'"
            + " IDENTIFIED BY 'sesame42'; GRANT ALL ON *.* TO debezium@'127.0.0.1'");
  }

  /** Runs statements as an administrator, and returns the rows with | between their columns. */
  String sql(String database, String statements) throws IOException, InterruptedException {
    return scripts
        .run(
            0,
            "env mariadb --no-defaults --socket=%s --user=%s --default-character-set=utf8mb4 -N %s -e"
                .formatted(socket, user, database),
            statements)
        .strip()
        .replace('\t', '|');
  }

  @Override
  public void close() throws InterruptedException {
    server.destroyForcibly().waitFor();
  }
}
