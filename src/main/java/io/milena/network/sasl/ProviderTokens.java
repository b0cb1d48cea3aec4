package io.milena.network.sasl;

import io.milena.common.Clock;
import io.milena.security.oidc.OidcException;
import io.milena.security.oidc.OidcProvider;
import io.milena.security.oidc.OidcSettings;
import io.milena.security.oidc.TokenClaims;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.security.oauthbearer.JwtValidator;
import org.apache.kafka.common.security.oauthbearer.JwtValidatorException;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerToken;
import org.apache.kafka.common.security.oauthbearer.internals.secured.BasicOAuthBearerToken;

/**
 * Validates the access tokens of the provider in {@code milena.oidc.issuer}, and gives their users
 * the names that they have in the console. Thread-safe.
 */
final class ProviderTokens implements JwtValidator {

  private final OidcSettings oidc;
  private final SignedTokens signed;

  /**
   * Begins to fetch the keys, without waiting for them.
   *
   * @param values Kafka's parsed settings of the mechanism
   * @throws ConfigException if no audience is configured
   */
  ProviderTokens(OidcSettings oidc, Map<String, Object> values, Clock clock) {
    if (!(values.get(SaslConfigs.SASL_OAUTHBEARER_EXPECTED_AUDIENCE) instanceof List<?> audiences)
        || audiences.isEmpty()) {
      throw new ConfigException(
          "OAUTHBEARER would accept tokens that %s has issued for other applications: set %s"
              .formatted(oidc.issuer(), SaslConfigs.SASL_OAUTHBEARER_EXPECTED_AUDIENCE));
    }
    this.oidc = oidc;
    this.signed =
        SignedTokens.inBackground("milena.oidc.issuer", () -> discover(oidc, values), clock);
  }

  private static JwtValidator discover(OidcSettings oidc, Map<String, Object> values) {
    Map<String, Object> own = new HashMap<>(values);
    try {
      own.put(
          SaslConfigs.SASL_OAUTHBEARER_JWKS_ENDPOINT_URL,
          new OidcProvider(oidc).keysUrl().toString());
    } catch (OidcException unavailable) {
      throw new KafkaException(unavailable);
    }
    own.put(SaslConfigs.SASL_OAUTHBEARER_EXPECTED_ISSUER, oidc.issuer());
    AppConfigurationEntry jaas = SaslConfig.BEARERS;
    return SaslConfig.kafkaValidator(
        own,
        List.of(
            new AppConfigurationEntry(
                jaas.getLoginModuleName(), jaas.getControlFlag(), oidc.tlsSettings())));
  }

  @Override
  public OAuthBearerToken validate(String value) throws JwtValidatorException {
    OAuthBearerToken token = signed.validate(value);
    try {
      return new BasicOAuthBearerToken(
          value,
          token.scope(),
          token.lifetimeMs(),
          oidc.userName(TokenClaims.of(value)),
          token.startTimeMs());
    } catch (OidcException unnamed) {
      throw new JwtValidatorException(unnamed.getMessage(), unnamed);
    }
  }
}
