package io.milena.security;

import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.ResourcePatternFilter;

/** Selects the ACLs that end with a user, so that a new user of that name does not inherit them. */
public final class UserGrants {

  private UserGrants() {}

  /** Returns the filter for a user's ALLOW rules. A DENY rule stays, because it grants nothing. */
  public static AclBindingFilter of(String user) {
    // The principal "User:*" means all users, and not the one with that name.
    String principal = user.equals("*") ? "" : "User:" + user;
    return new AclBindingFilter(
        ResourcePatternFilter.ANY,
        new AccessControlEntryFilter(principal, null, AclOperation.ANY, AclPermissionType.ALLOW));
  }
}
