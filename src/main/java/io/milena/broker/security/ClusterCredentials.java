package io.milena.broker.security;

import io.milena.common.Clock;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.security.DelegationToken;
import io.milena.metadata.image.security.ScramCredentialImage;
import io.milena.network.sasl.Credentials;
import io.milena.security.JoinToken;
import io.milena.security.TokenSecret;
import java.util.Base64;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.jspecify.annotations.Nullable;

/** Looks up SCRAM credentials and delegation tokens in the metadata image. */
public final class ClusterCredentials implements Credentials {

  private final MetadataService metadata;
  private final TokenSecret tokenSecret;
  private final Clock clock;

  public ClusterCredentials(MetadataService metadata, TokenSecret tokenSecret, Clock clock) {
    this.metadata = metadata;
    this.tokenSecret = tokenSecret;
    this.clock = clock;
  }

  @Override
  public @Nullable ScramCredential credential(String mechanism, String user) {
    ScramCredentialImage known =
        metadata
            .image()
            .security()
            .scramCredential(user, ScramMechanism.fromMechanismName(mechanism));
    return known == null ? null : known.toKafka();
  }

  @Override
  public @Nullable Token token(String id) {
    DelegationToken known = metadata.image().security().delegationTokens().get(id);
    return known == null
            || known.owner().equals(JoinToken.OWNER) // Join tokens cannot authenticate clients.
            || known.isSignOut()
            || !tokenSecret.isEnabled()
            || known.expiresMs() <= clock.wallClockMs()
        ? null
        : new Token(
            known.owner().getName(),
            Base64.getEncoder().encodeToString(tokenSecret.hmac(id)),
            known.expiresMs());
  }
}
