package io.milena.network.sasl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.common.Clock;
import io.milena.network.sasl.RequestAuthenticator.Verdict;
import io.milena.node.Await;
import io.milena.security.MockProvider;
import io.milena.security.ServerPlugins;
import io.milena.security.UserWithGroups;
import io.milena.security.oidc.OidcSettings;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Tests as whom a token authenticates, in a cluster in which admin and bob have passwords. */
class BearerPrincipalsTest {

  private static final Credentials PASSWORDS =
      new Credentials() {
        @Override
        public ScramCredential credential(String mechanism, String user) {
          byte[] any = {};
          return user.matches("admin|bob") ? new ScramCredential(any, any, any, 4_096) : null;
        }

        @Override
        public Token token(String id) {
          return null;
        }
      };

  @AutoClose private final MockProvider provider = new MockProvider();

  private final Map<String, String> settings =
      new HashMap<>(
          Map.of(
              "sasl.enabled.mechanisms", "OAUTHBEARER",
              "sasl.oauthbearer.expected.audience", MockProvider.AUDIENCE,
              "super.users", "User:admin; User:service"));

  BearerPrincipalsTest() throws Exception {}

  private RequestAuthenticator authenticator() {
    OidcSettings oidc = new OidcSettings(provider.issuer(), "any", "", "", "sub", "groups", "");
    return SaslConfig.ofRequests(
        "SASL", true, settings, oidc, PASSWORDS, ServerPlugins.on(""), null, Clock.system());
  }

  private void useKafkasSettings() {
    settings.put("sasl.oauthbearer.jwks.endpoint.url", provider.issuer() + "/keys");
    settings.put("sasl.oauthbearer.expected.issuer", provider.issuer());
  }

  private String identify(RequestAuthenticator users, String name, String... groups) {
    Verdict verdict =
        users
            .byToken(
                new ClientEndpoint(InetAddress.getLoopbackAddress(), Optional.empty()),
                provider.accessToken(MockProvider.user(name, groups)))
            .toCompletableFuture()
            .join();
    return verdict.principal() == null
        ? verdict.failureReason()
        : verdict.principal() + " " + UserWithGroups.groupsOf(verdict.principal());
  }

  @Test
  void kafkasSettingsKeepKafkasNamesUnlessALocalUserIsAtRisk() {
    useKafkasSettings();
    RequestAuthenticator users = authenticator();

    assertThat(identify(users, "ana", "analysts")).isEqualTo("User:ana [analysts]");
    assertThat(identify(users, "service")).isEqualTo("User:service []");
    assertThat(identify(users, "bob")).isEqualTo("User:bob []");
    assertThat(identify(users, "bob", "interns")).contains("'bob', who is a user with a password");
    assertThat(identify(users, "admin")).contains("'admin', who is a user with a password");
  }

  @Test
  void kafkasPrincipalBuilderAdmitsEveryName() {
    useKafkasSettings();
    settings.put("principal.builder.class", DefaultKafkaPrincipalBuilder.class.getName());

    assertThat(identify(authenticator(), "admin", "a")).isEqualTo("User:admin [a]");
  }

  @Test
  void aDiscoveredProviderSurvivesAnOutageAtTheStartAndANewKey() {
    // A token waits for two seconds, which loading the classes may take on a busy machine.
    RequestAuthenticator earlier = authenticator();
    Await.until(() -> identify(earlier, "ana").startsWith("User:"), "tokens are accepted");
    provider.setDown(true);
    RequestAuthenticator users = authenticator();
    provider.setDown(false);
    assertThat(identify(users, "admin", "a")).isEqualTo("User:oidc:admin [a]");

    provider.rotateKey();

    assertThat(identify(users, "admin")).isEqualTo("User:oidc:admin []");
  }

  @Test
  void aDiscoveredProviderNeedsAnAudience() {
    settings.remove("sasl.oauthbearer.expected.audience");

    assertThatThrownBy(this::authenticator)
        .hasMessageContaining("set sasl.oauthbearer.expected.audience");
  }
}
