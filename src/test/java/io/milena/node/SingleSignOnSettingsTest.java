package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.node.settings.SingleSignOnSettings;
import io.milena.node.settings.StartupException;
import io.milena.security.oidc.OidcSettings;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SingleSignOnSettingsTest {

  private final Map<String, String> settings =
      new HashMap<>(
          Map.of(
              "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
              "milena.oidc.issuer", "https://login.example",
              "milena.oidc.client-id", "console",
              "milena.oidc.client-secret", "hunter2"));

  @TempDir Path directory;

  private OidcSettings read() {
    return SingleSignOnSettings.of(TestNode.config(directory, settings));
  }

  @Test
  void theDefaultsNameAUserByItsImmutableId() {
    assertThat(read())
        .isEqualTo(
            new OidcSettings(
                "https://login.example",
                "console",
                "hunter2",
                "profile email",
                "sub",
                "groups",
                ""))
        .asString()
        .doesNotContain("hunter2");
  }

  @ParameterizedTest
  @CsvSource({
    "milena.oidc.issuer, http://login.example, must be the provider's https:// URL",
    "milena.oidc.issuer, http://127.0.0.1.example, must be the provider's https:// URL",
    "milena.oidc.issuer, https://console:hunter2@login.example, must be the provider's https://"
        + " URL",
    "milena.oidc.issuer, login.example, must be the provider's https:// URL",
    "milena.oidc.issuer, '', milena.oidc.issuer is missing",
    "milena.oidc.client-id, '', milena.oidc.client-id is missing",
    "milena.oidc.client-secret, ${env:hunter2}, set the variable",
    "milena.oidc.user-claim, '', name a claim",
    "milena.oidc.ca-file, pom.xml, must be a readable PEM file",
    "authorizer.class.name, '', start the node with --secure"
  })
  void anUnusableSettingStopsTheStart(String name, String value, String remedy) {
    settings.put(name, value);

    assertThatThrownBy(this::read)
        .isInstanceOf(StartupException.class)
        .hasMessageContaining(remedy)
        .hasMessageNotContaining("hunter2");
  }
}
