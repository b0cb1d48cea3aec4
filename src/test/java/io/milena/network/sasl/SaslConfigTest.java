package io.milena.network.sasl;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.Clock;
import io.milena.node.TestPlugins;
import io.milena.security.ServerPlugins;
import io.milena.security.oidc.OidcSettings;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SaslConfigTest {

  @ParameterizedTest
  @CsvSource({
    "true,     , 3600000",
    "true, 5000, 5000",
    "true,    0, " + Long.MAX_VALUE,
    "false,    , " + Long.MAX_VALUE
  })
  void onlyTheSessionsOfAPluginAreLimitedByDefault(
      boolean hasPlugin, String limit, long expectedMs) {
    Map<String, String> settings = new HashMap<>();
    settings.put("sasl.enabled.mechanisms", "PLAIN");
    if (hasPlugin) {
      settings.put(
          "listener.name.out.plain.sasl.server.callback.handler.class",
          TestPlugins.SuffixPasswords.class.getName());
      settings.put(
          "listener.name.out.plain.sasl.jaas.config",
          PlainLoginModule.class.getName() + " required suffix=\"!\";");
    }
    if (limit != null) {
      settings.put("connections.max.reauth.ms", limit);
    }

    RequestAuthenticator users =
        SaslConfig.ofRequests(
            "OUT",
            true,
            settings,
            OidcSettings.NONE,
            Credentials.NONE,
            ServerPlugins.on(""),
            null,
            Clock.system());

    assertThat(users.sessionMaxMs()).isEqualTo(expectedMs);
  }
}
