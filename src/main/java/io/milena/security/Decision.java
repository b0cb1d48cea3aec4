package io.milena.security;

import io.milena.metadata.image.security.Acl;
import org.apache.kafka.common.acl.AclPermissionType;

/** Whether something is allowed, and why. */
public sealed interface Decision {

  boolean isAllowed();

  /** Who asks is one of {@code super.users}, who may do everything. */
  record SuperUser() implements Decision {
    @Override
    public boolean isAllowed() {
      return true;
    }
  }

  /** A rule says so. */
  record ByRule(Acl rule) implements Decision {
    @Override
    public boolean isAllowed() {
      return rule.permission() == AclPermissionType.ALLOW;
    }
  }

  /**
   * No rule is about it.
   *
   * @param isAllowed true where {@code allow.everyone.if.no.acl.found} is set, and nobody has a
   *     rule for the resource
   */
  record WithoutRule(boolean isAllowed) implements Decision {}

  /** A custom authorizer decided, which gives no reason. */
  record ByPlugin(boolean isAllowed, String className) implements Decision {}
}
