package io.milena.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.UserPrincipal;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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
    assertThat(startUnder()).isTrue();
    login = Files.createFile(data.resolve(ImplicitClientSettings.FILE_NAME));
  }

  /** Returns whether the process has started. */
  private boolean startUnder(String... prefix) throws Exception {
    ProcessBuilder builder = new ProcessBuilder(prefix);
    List<String> node = List.of("io.milena.node.Main", "--data", data.toString());
    builder.command().addAll(List.of("sh", "-c", "echo; read end"));
    builder.command().addAll(node);
    process = builder.start();
    listenAt("127.0.0.1:9");
    return process.getInputStream().read() == '\n';
  }

  private void listenAt(String address) throws Exception {
    Files.writeString(
        data.resolve("milena.ready"), "pid=%d\nkafka=%s\n".formatted(process.pid(), address));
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
  @Tag("extended") // The gate does not require the permission to create namespaces.
  void ignoresNodeInAnotherNetworkNamespace() throws Exception {
    process.destroyForcibly().waitFor();
    assumeTrue(startUnder("unshare", "--net"), "this needs root");

    assertThat(DataDirectory.clientPropertiesFor(ADDRESS, ProcessOwnership.caller())).isEmpty();
  }

  @Test
  void ignoresTheFileOfANodeThatIsNoLongerSecured() throws Exception {
    Files.writeString(
        data.resolve("milena.ready"),
        "banner.secured=false\nbanner.encrypted=false\n",
        StandardOpenOption.APPEND);

    assertThat(DataDirectory.clientPropertiesFor(ADDRESS, ProcessOwnership.caller())).isEmpty();
  }

  @Test
  void ignoresNodeWithoutCredentialsFile() throws Exception {
    Files.delete(login);

    assertThat(DataDirectory.clientPropertiesFor(ADDRESS, ProcessOwnership.caller())).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "127.0.0.2:9, true",
    "127.0.0.1:9, false",
    "0.0.0.0:9, true",
    "[::]:9, true",
    "localhost:9, true",
    "0.0.0.0:19, false"
  })
  void usesCredentialsOnlyOfNodeThatListensAtTheAddress(String listener, boolean isUsed)
      throws Exception {
    listenAt(listener);
    List<InetSocketAddress> address = List.of(new InetSocketAddress("127.0.0.2", 9));

    assertThat(DataDirectory.clientPropertiesFor(address, ProcessOwnership.caller()).isPresent())
        .isEqualTo(isUsed);
  }
}
