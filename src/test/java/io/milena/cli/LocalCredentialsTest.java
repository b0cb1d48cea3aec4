package io.milena.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the lookup of a local node's client credentials, using a process that impersonates a node.
 * Any user can start such a process.
 */
class LocalCredentialsTest {

  private static final List<InetSocketAddress> ADDRESS =
      List.of(new InetSocketAddress("127.0.0.1", 9));

  @TempDir Path data;
  private Process process;
  private Path login;

  @BeforeEach
  void start() throws Exception {
    process =
        new ProcessBuilder(
                "sh", "-c", "echo; read end", "io.milena.node.Main", "--data", data.toString())
            .start();
    assertThat(process.getInputStream().read()).isEqualTo('\n'); // the process has started
    Files.writeString(
        data.resolve("milena.ready"), "pid=%d\nkafka=127.0.0.1:9\n".formatted(process.pid()));
    login = Files.createFile(data.resolve(ImplicitClientSettings.FILE_NAME));
  }

  @AfterEach
  void stop() {
    process.destroyForcibly();
  }

  @Test
  void usesCredentialsOnlyOfNodeOwnedByCaller() throws Exception {
    UserPrincipal another =
        data.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("54321");

    assertThat(DataDirectory.clientPropertiesFor(ADDRESS, ProcessOwnership.caller()))
        .contains(login);
    assertThat(DataDirectory.clientPropertiesFor(ADDRESS, another)).isEmpty();
  }

  @Test
  void ignoresNodeWithoutCredentialsFile() throws Exception {
    Files.delete(login);

    assertThat(DataDirectory.clientPropertiesFor(ADDRESS, ProcessOwnership.caller())).isEmpty();
  }
}
