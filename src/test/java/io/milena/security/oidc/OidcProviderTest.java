package io.milena.security.oidc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.security.ClusterSecret;
import io.milena.security.MockProvider;
import io.milena.security.UserWithGroups;
import io.milena.security.oidc.OidcProvider.Attempt;
import io.milena.security.oidc.OidcProvider.Tokens;
import java.net.URI;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class OidcProviderTest {

  @AutoClose private final MockProvider mock = new MockProvider();

  OidcProviderTest() throws Exception {}

  private static OidcSettings settings(String issuer, String secret, String userClaim) {
    return new OidcSettings(issuer, MockProvider.CLIENT, secret, "", userClaim, "groups", "");
  }

  private Tokens logIn(OidcProvider provider) {
    Attempt attempt = Attempt.returningTo(URI.create("https://milena.example/console/"));
    return provider.complete(
        attempt, mock.logIn(provider.loginUrl(attempt).toString(), MockProvider.user("ana")));
  }

  @Test
  void eachNewKeyWorksAtOnceAndEndsTheTokensOfTheWithdrawnOne() {
    OidcProvider provider = new OidcProvider(settings(mock.issuer(), MockProvider.SECRET, "sub"));
    for (int rotation = 0; rotation < 3; rotation++) {
      Tokens old = logIn(provider);
      mock.rotateKey();

      Tokens renewed = provider.renew(old.refreshToken());

      assertThat(provider.verify(renewed.idToken())).isEqualTo(renewed.expiresMs());
      assertThatThrownBy(() -> provider.verify(old.idToken()))
          .hasMessageContaining("the ID token is invalid");
    }
  }

  @Test
  void theFirstLoginAfterAnOutageSucceeds() {
    OidcProvider provider = new OidcProvider(settings(mock.issuer(), MockProvider.SECRET, "sub"));
    mock.setDown(true);
    assertThatThrownBy(() -> logIn(provider))
        .isInstanceOfSatisfying(
            OidcException.class, failure -> assertThat(failure.isOutage()).isTrue());

    mock.setDown(false);

    assertThat(TokenClaims.of(logIn(provider).idToken()).text("sub")).isEqualTo("ana");
  }

  @Test
  void aWrongSecretIsReportedButNotQuoted() {
    assertThatThrownBy(() -> logIn(new OidcProvider(settings(mock.issuer(), "hunter2", "sub"))))
        .hasMessageContainingAll("invalid_client", "milena.oidc.client-secret")
        .hasMessageNotContaining("hunter2");
  }

  @Test
  void aProviderMustHaveTheConfiguredName() {
    assertThatThrownBy(() -> logIn(new OidcProvider(settings(mock.issuer() + "/", "", "sub"))))
        .hasMessageContainingAll("it calls itself " + mock.issuer(), "milena.oidc.issuer");
  }

  @Test
  void anEmailAddressNamesAUserOnlyIfItIsVerified() {
    OidcSettings settings = settings(mock.issuer(), "", "email");
    assertThat(settings.userName(claims(Map.of("email", "a@example.com", "email_verified", true))))
        .isEqualTo("oidc:a@example.com");
    assertThatThrownBy(() ->
            settings.userName(claims(Map.of("email", "a@example.com", "email_verified", false))))
        .hasMessageContaining("not verified");
  }

  @Test
  void groupsAreReadFromAnyFormOfClaim() {
    TokenClaims claims =
        claims(
            Map.of(
                "one", "a,b",
                "https://example.com/groups", List.of("c"),
                "realm_access", Map.of("roles", List.of("e", "d", "e"))));
    Map.of(
            "one", List.of("a,b"),
            "https://example.com/groups", List.of("c"),
            "realm_access.roles", List.of("d", "e"),
            "missing", List.of(),
            "", List.of())
        .forEach((claim, groups) ->
            assertThat(UserWithGroups.groupsOf(claims.principal("ana", claim))).isEqualTo(groups));
  }

  @Test
  void aSealOpensOnlyInItsClusterAndBeforeItsEnd() {
    Uuid cluster = Uuid.randomUuid();
    Seal.Content content = new Seal.Content(1_000, List.of("ana", ""));
    String text = new Seal(new ClusterSecret("one", cluster), "logins").close(content);

    Seal ofOtherNode = new Seal(new ClusterSecret("one", cluster), "logins");
    assertThat(ofOtherNode.open(text, 999)).contains(content);
    assertThat(ofOtherNode.open(text, 1_000)).isEmpty();
    assertThat(new Seal(new ClusterSecret("other", cluster), "logins").open(text, 0)).isEmpty();
  }

  private TokenClaims claims(Map<String, Object> claims) {
    return TokenClaims.of(mock.accessToken(claims));
  }
}
