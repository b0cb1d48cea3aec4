package io.milena.network.sasl;

import io.milena.security.UserWithGroups;
import io.milena.security.oidc.TokenClaims;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.security.sasl.SaslServer;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerToken;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;

/**
 * Builds the principal of an OAuth token, with its groups.
 *
 * <p>With Kafka's settings, a token and a password can have the same name. Such a token is rejected
 * if it would inherit the permissions of a super user, or if it has groups: as a user with a
 * password, it could obtain a delegation token or run SQL without the DENY rules of those groups.
 *
 * @param local the users whose names are protected
 * @param superUsers the entries of {@code super.users}
 */
record BearerPrincipals(String groupsClaim, Credentials local, Set<String> superUsers)
    implements Function<SaslServer, KafkaPrincipal> {

  private static final String TOKEN = OAuthBearerLoginModule.OAUTHBEARER_MECHANISM + ".token";

  @Override
  public KafkaPrincipal apply(SaslServer server) {
    OAuthBearerToken token = (OAuthBearerToken) server.getNegotiatedProperty(TOKEN);
    String name = server.getAuthorizationID();
    KafkaPrincipal user = TokenClaims.of(token.value()).principal(name, groupsClaim);
    if ((user instanceof UserWithGroups || superUsers.contains(user.toString()))
        && Stream.of(ScramMechanism.values())
            .anyMatch(mechanism -> local.credential(mechanism.mechanismName(), name) != null)) {
      throw new SaslAuthenticationException(
          "the token names %s, who is a user with a password: rename one of them or, if they are the same, set principal.builder.class to Kafka's DefaultKafkaPrincipalBuilder"
              .formatted(SaslExchange.sanitize(name)));
    }
    return user;
  }
}
