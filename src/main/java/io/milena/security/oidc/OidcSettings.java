package io.milena.security.oidc;

import java.net.URI;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * The settings under {@code milena.oidc}.
 *
 * @param issuer the provider's URL, or empty if there is no provider
 * @param clientSecret empty for a public client
 * @param scopes the scopes to request besides {@code openid}, separated by spaces
 * @param groupsClaim also applies to tokens that Kafka's own settings verify
 * @param caFile a PEM file with the CAs of the provider, or empty for those of the JVM
 */
public record OidcSettings(
    String issuer,
    String clientId,
    String clientSecret,
    String scopes,
    String userClaim,
    String groupsClaim,
    String caFile) {

  /** No provider, and no groups. */
  public static final OidcSettings NONE = new OidcSettings("", "", "", "", "sub", "", "");

  /** Keeps the provider's users apart from local ones, in ACLs, quotas and logs alike. */
  private static final String USER_PREFIX = "oidc:";

  private static final Pattern LOOPBACK = Pattern.compile("localhost|127(\\.\\d+){3}|\\[::1]");

  /** Returns whether a provider is configured. */
  public boolean isEnabled() {
    return !issuer.isEmpty();
  }

  /** Returns whether a principal is one of the provider's users. */
  public static boolean isOfProvider(KafkaPrincipal principal) {
    return principal.getName().startsWith(USER_PREFIX);
  }

  /** Returns whether secrets and keys can be exchanged with a URL without being intercepted. */
  public static boolean isProtected(URI url) {
    return url.getHost() != null
        && ("https".equals(url.getScheme())
            || ("http".equals(url.getScheme()) && LOOPBACK.matcher(url.getHost()).matches()));
  }

  /**
   * Returns the name of the user in one of the provider's tokens.
   *
   * @throws OidcException if the token has no reliable name
   */
  public String userName(TokenClaims claims) {
    String name = claims.text(userClaim);
    if (name.isBlank()) {
      throw OidcException.rejected(
          "the token has no claim '%s': correct milena.oidc.user-claim or milena.oidc.scopes, or add the claim at the provider"
              .formatted(userClaim));
    }
    if (userClaim.equals("email") && claims.text("email_verified").equals("false")) {
      throw OidcException.rejected(
          "the email address in the token is not verified: verify it at the provider");
    }
    return USER_PREFIX + name;
  }

  /** Returns Kafka's TLS settings for connections to the provider. */
  public Map<String, Object> tlsSettings() {
    return caFile.isEmpty()
        ? Map.of()
        : Map.of(
            SslConfigs.SSL_TRUSTSTORE_TYPE_CONFIG,
            "PEM",
            SslConfigs.SSL_TRUSTSTORE_LOCATION_CONFIG,
            caFile);
  }

  /** Omits the secret, because the result may be logged. */
  @Override
  public String toString() {
    return "OidcSettings[issuer=" + issuer + "]";
  }
}
