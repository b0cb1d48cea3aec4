package io.milena.security;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.security.DelegationToken;
import java.util.List;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * Records in the metadata that a console session has been ended, so that every node rejects it.
 * Like a {@link JoinToken}, the record is a delegation token that authenticates no client. It thus
 * expires, and the number for each user is limited.
 */
public final class SignOuts {

  private SignOuts() {}

  /**
   * Returns the record for a session.
   *
   * @param endsMs when the session would have ended at the latest, in milliseconds since the epoch
   */
  public static DelegationToken of(String sessionId, String user, long nowMs, long endsMs) {
    KafkaPrincipal owner = new KafkaPrincipal(DelegationToken.SIGN_OUT_OWNER_TYPE, user);
    return new DelegationToken(id(sessionId), owner, owner, List.of(), nowMs, endsMs, endsMs);
  }

  /** Returns whether a session has been ended. */
  public static boolean contains(MetadataImage image, String sessionId) {
    return image.security().delegationTokens().containsKey(id(sessionId));
  }

  private static String id(String sessionId) {
    return "session-" + sessionId;
  }
}
