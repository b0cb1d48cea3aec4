package io.milena.security;

import io.milena.metadata.image.security.Acl;
import org.apache.kafka.common.acl.AclPermissionType;

/** The result of an authorization check, with its reason. */
public sealed interface Decision {

  boolean isAllowed();

  /** The principal is in {@code super.users} and is allowed every operation. */
  record SuperUser() implements Decision {
    @Override
    public boolean isAllowed() {
      return true;
    }
  }

  /** An ACL allows or denies the operation. */
  record ByRule(Acl rule) implements Decision {
    @Override
    public boolean isAllowed() {
      return rule.permission() == AclPermissionType.ALLOW;
    }
  }

  /**
   * No ACL matches.
   *
   * @param isAllowed true if {@code allow.everyone.if.no.acl.found} is set and the resource has no
   *     ACLs
   */
  record WithoutRule(boolean isAllowed) implements Decision {}

  /** A custom authorizer decided, which gives no reason. */
  record ByPlugin(boolean isAllowed, String className) implements Decision {}
}
