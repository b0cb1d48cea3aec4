package io.milena.metadata.image.security;

import java.util.List;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * A delegation token (KIP-48). Its secret is not stored. The secret is an HMAC of the ID, keyed
 * with {@code delegation.token.secret.key}, which every node has in its configuration.
 *
 * @param owner the principal as which the token's bearer is authenticated
 * @param requester the principal that requested the token, which is the owner unless the token was
 *     created on the owner's behalf (KIP-373)
 * @param renewers the principals other than the owner that may renew the token
 * @param issuedMs the creation time; all times are in milliseconds since the epoch
 * @param expiresMs the time at which the token expires unless it is renewed
 * @param maxMs the time beyond which the token cannot be renewed
 */
public record DelegationToken(
    String id,
    KafkaPrincipal owner,
    KafkaPrincipal requester,
    List<KafkaPrincipal> renewers,
    long issuedMs,
    long expiresMs,
    long maxMs) {
  /** The type of the owner of a token that records a sign-out. */
  public static final String SIGN_OUT_OWNER_TYPE = "SignedOut";

  public DelegationToken {
    renewers = List.copyOf(renewers);
  }

  /** Returns whether this records the end of a console session, which its deletion would undo. */
  public boolean isSignOut() {
    return owner.getPrincipalType().equals(SIGN_OUT_OWNER_TYPE);
  }

  /** Returns a copy with a different expiry time. */
  public DelegationToken expiringAt(long newExpiresMs) {
    return new DelegationToken(id, owner, requester, renewers, issuedMs, newExpiresMs, maxMs);
  }
}
