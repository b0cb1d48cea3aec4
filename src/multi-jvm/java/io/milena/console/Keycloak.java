package io.milena.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.Await;
import io.milena.security.CertificateAuthority;
import io.milena.security.Pem;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.apache.kafka.common.utils.Utils;

/** A Keycloak process with the realm of src/multi-jvm/console, and a certificate of its own CA. */
final class Keycloak implements AutoCloseable {

  private static final Path HOME = Path.of("target/tools/keycloak");
  private static final Path LOG = Path.of("target/test-logs/keycloak.log");
  private static final Duration START_TIME_MAX = Duration.ofMinutes(4);

  private final Path directory;
  private final int port;
  private Process process;

  /** Chooses the address and the certificate, but does not start the process. */
  Keycloak(Path directory) throws IOException {
    assertThat(HOME).as("Keycloak, which src/multi-jvm/console/install installs").exists();
    this.directory = directory;
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = free.getLocalPort();
    }
    Duration validity = Duration.ofDays(1);
    var authority = CertificateAuthority.create("Company", Instant.now(), validity);
    var server = authority.issue("Keycloak", List.of("localhost"), Instant.now(), validity);
    Files.writeString(caFile(), Pem.of(List.of(authority.certificate())));
    Files.writeString(directory.resolve("keycloak.pem"), Pem.of(server.chain()));
    Files.writeString(directory.resolve("keycloak.key"), Pem.of(server.key()));
  }

  String issuer() {
    return "https://localhost:%d/realms/company".formatted(port);
  }

  Path caFile() {
    return directory.resolve("company.pem");
  }

  /** Starts with a new database, in which the console has this address. */
  void start(String consoleUrl) throws IOException {
    Utils.delete(HOME.resolve("data").toFile());
    Files.writeString(
        Files.createDirectories(HOME.resolve("data/import")).resolve("company-realm.json"),
        Files.readString(Path.of("src/multi-jvm/console/realm.json"))
            .replace("CONSOLE_URL", consoleUrl));
    Files.createDirectories(LOG.getParent());
    ProcessBuilder builder =
        new ProcessBuilder(
                HOME.resolve("bin/kc.sh").toString(),
                "start-dev",
                "--import-realm",
                "--db=dev-mem",
                "--http-host=127.0.0.1",
                "--http-port=0",
                "--https-port=" + port,
                "--https-certificate-file=" + directory.resolve("keycloak.pem"),
                "--https-certificate-key-file=" + directory.resolve("keycloak.key"))
            .redirectErrorStream(true)
            .redirectOutput(LOG.toFile());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().put("JAVA_OPTS_APPEND", "-XX:TieredStopAtLevel=1");
    process = builder.start();
    Await.until(
        () -> !process.isAlive() || Files.readString(LOG).contains("Listening on"),
        "Keycloak has started",
        START_TIME_MAX.toNanos());
    assertThat(process.isAlive()).as(Files.readString(LOG)).isTrue();
  }

  void stop() {
    if (process != null) {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly().onExit().join();
    }
  }

  @Override
  public void close() {
    stop();
  }
}
