package io.milena.connect;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.milena.testing.process.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;

/** A server from Debian's PostgreSQL package with logical decoding, and a database named shop. */
public final class Postgres implements AutoCloseable {

  private static final Path RELEASES = Path.of("/usr/lib/postgresql");

  final int port = FreePorts.next();
  private final Scripts scripts = new Scripts(Map.of());
  private final Path programs;
  private final Path directory;

  public Postgres() throws IOException, InterruptedException {
    assumeTrue(Files.isDirectory(RELEASES), "no PostgreSQL here: install the package postgresql");
    try (Stream<Path> releases = Files.list(RELEASES)) {
      programs = releases.max(Comparator.naturalOrder()).orElseThrow().resolve("bin");
    }
    // The server does not run as root, and its user cannot enter JUnit's temporary directories.
    directory = Files.createTempDirectory("milena-postgres-");
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwxrwx"));
    asServer("initdb --no-sync --auth trust -U postgres");
    asServer(
        "pg_ctl start -l " + directory.resolve("log") + " -o",
        "-p %d -k '' -h 127.0.0.1 -c wal_level=logical -c fsync=off -c max_replication_slots=30"
            .formatted(port));
    psql("postgres", "postgres", "CREATE USER debezium REPLICATION CREATEDB");
    psql("debezium", "postgres", "CREATE DATABASE shop");
  }

  /** Runs statements as the owner of the database, who is not a superuser. */
  public String sql(String statements) throws IOException, InterruptedException {
    return psql("debezium", "shop", statements);
  }

  /** Runs statements as the superuser in another database of the server. */
  String elsewhere(String statements) throws IOException, InterruptedException {
    return psql("postgres", "postgres", statements);
  }

  private String psql(String user, String database, String statements)
      throws IOException, InterruptedException {
    return scripts
        .run(
            0,
            "%s/psql -XqAt -h 127.0.0.1 -p %d -U %s %s -c"
                .formatted(programs, port, user, database),
            statements)
        .strip();
  }

  private void asServer(String command, String... more) throws IOException, InterruptedException {
    scripts.run(
        0,
        "%senv PGDATA=%s %s/%s"
            .formatted(
                System.getProperty("user.name").equals("root") ? "runuser -u postgres -- " : "",
                directory.resolve("data"),
                programs,
                command),
        more);
  }

  @Override
  public void close() throws IOException, InterruptedException {
    asServer("pg_ctl stop -m immediate");
    Utils.delete(directory.toFile());
  }
}
