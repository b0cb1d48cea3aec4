package io.milena.metadata.image.security;

import java.util.OptionalDouble;
import org.apache.kafka.clients.admin.ScramMechanism;

/** A self-contained change to the security metadata. */
public sealed interface SecurityRecord {

  /** Adds an ACL. */
  record AclAdded(Acl acl) implements SecurityRecord {}

  /** Removes an ACL. */
  record AclRemoved(Acl acl) implements SecurityRecord {}

  /** Adds or replaces a user's credential for a mechanism. */
  record ScramCredentialSet(String user, ScramMechanism mechanism, ScramCredentialImage credential)
      implements SecurityRecord {}

  /** Removes a user's credential for a mechanism. */
  record ScramCredentialRemoved(String user, ScramMechanism mechanism) implements SecurityRecord {}

  /**
   * Sets or removes a quota.
   *
   * @param quota the quota name, such as {@code producer_byte_rate}
   * @param value the new value, or empty to remove the quota
   */
  record QuotaChanged(QuotaEntity entity, String quota, OptionalDouble value)
      implements SecurityRecord {}

  /** Stores the complete state of a new or renewed token. */
  record DelegationTokenSet(DelegationToken token) implements SecurityRecord {}

  /** Removes a token. */
  record DelegationTokenRemoved(String id) implements SecurityRecord {}
}
