package io.milena.node.certificates;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.StartOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Prepares the keys of a node as its start does, while its directories move or vanish. */
class KeySetupTest {

  @TempDir Path root;

  private Path data;

  @BeforeEach
  void createDataDirectory() throws IOException {
    data = Files.createDirectory(root.resolve("data"));
  }

  private NodeConfig start(String keys, String... settings) {
    String arguments =
        "--data %s -o milena.secure=true -o milena.key-directory=%s"
            .formatted(data, root.resolve(keys));
    for (String setting : settings) {
      arguments += " -o milena.cluster." + setting;
    }
    NodeConfig config = NodeConfig.load(StartOptions.parse(arguments.split(" ")));
    var _ = SecuritySetup.install(config, true);
    SecuritySetup.prepare(config, "cluster", true);
    return config;
  }

  private String login() throws IOException {
    return Files.readString(data.resolve("client.properties"));
  }

  @Test
  void theFilesOfAnEarlierReleaseMoveOutAndStayReadableAtTheirPaths() throws IOException {
    new NodeCertificates(data).createAuthority("cluster", Instant.now());
    String key = Files.readString(data.resolve("security/ca.key"));
    Files.writeString(data.resolve("client.properties"), "edited=true");

    assertThat(KeySetup.isExposed(start("keys"))).isFalse();

    for (String name :
        List.of(
            "security/ca.key", "security/node.pem", "security/listener.pem", "client.properties")) {
      assertThat(data.resolve(name).toRealPath()).startsWith(root.resolve("keys"));
    }
    assertThat(data.resolve("security/ca.key")).hasContent(key);
    assertThat(login()).isEqualTo("edited=true");
  }

  @Test
  void keysFollowTheSettingAndLeaveNoCopy() throws IOException {
    start("keys");
    String login = login();

    assertThat(KeySetup.isExposed(start("data/inside"))).isTrue();

    assertThat(root.resolve("keys")).isEmptyDirectory();
    assertThat(login()).isEqualTo(login);
  }

  @Test
  void aMovedNodeNeedsItsKeysAndFindsThemUnderAnotherParent() throws IOException {
    start("keys");
    String password = ClientProperties.password(data);
    data = Files.move(data, root.resolve("moved"));
    Files.move(root.resolve("keys"), root.resolve("copied"));

    assertThatThrownBy(() -> start("keys"))
        .hasMessageContainingAll("key directory", "is missing", "ca-directory");

    start("copied");
    assertThat(login()).contains(password);
  }

  @Test
  void aPodThatLosesItsKeyDirectoryRestartsAlsoDuringARotation() throws IOException {
    NodeCertificates.exportNewAuthority(root.resolve("old"), Instant.now());
    NodeCertificates.exportNewAuthority(root.resolve("new"), Instant.now());
    String[] old = {"ca-directory=" + root.resolve("old")};
    String next = "ca-directory=" + root.resolve("new");
    start("keys", old);
    String login = login();

    restartPod(old);
    assertThat(login()).isEqualTo(login);

    assertThatThrownBy(() -> restartPod(next, "ca-rotation=trust"))
        .hasMessageContaining("previous-ca-directory");
    restartPod(next, "ca-rotation=trust", "previous-ca-directory=" + root.resolve("old"));
    assertThat(login()).isEqualTo(login);

    for (String step : List.of("switch", "retire", "finish")) {
      CaRotation rotation = CaRotation.of(data);
      rotation.record(Map.of(1, rotation.state().orElseThrow().text()));
      restartPod(next, "ca-rotation=" + step);
      restartPod(next, "ca-rotation=" + step);
    }
    assertThat(data.resolve("security/ca.key")).hasSameTextualContentAs(root.resolve("new/ca.key"));
    assertThat(login()).isNotEqualTo(login).contains(ClientProperties.password(data));
  }

  private void restartPod(String... settings) throws IOException {
    Utils.delete(root.resolve("keys").toFile());
    start("keys", settings);
  }

  @Test
  void noDefaultIsPartOfABackup() {
    assertThat(KeyLocations.defaults(Path.of("/srv/cluster/node-2"), Map.of("HOME", "/home/ana")))
        .containsExactly(
            Path.of("/home/ana/.local/state/milena/keys"), Path.of("/srv/.milena-keys"));
    assertThat(
            KeyLocations.defaults(
                Path.of("/var/lib/milena"),
                Map.of("HOME", "/var/lib/milena", "XDG_STATE_HOME", "/state")))
        .containsExactly(Path.of("/state/milena/keys"), Path.of("/var/lib/.milena-keys"));
  }
}
