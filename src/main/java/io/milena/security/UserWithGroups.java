package io.milena.security;

import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import io.milena.common.Principals;
import io.milena.common.UnreadableBytesException;
import java.util.Collection;
import java.util.List;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * A user with the groups that its token names, to which ACLs for {@code Group:NAME} apply. A user
 * without groups is a plain {@link KafkaPrincipal}. Equality ignores the groups.
 */
public final class UserWithGroups extends KafkaPrincipal {

  /** The principal type of a group. */
  public static final String GROUP_TYPE = "Group";

  private final List<String> groups;
  private final boolean isUnknown;

  private UserWithGroups(KafkaPrincipal user, List<String> groups, boolean isUnknown) {
    super(user.getPrincipalType(), user.getName());
    this.groups = groups;
    this.isUnknown = isUnknown;
  }

  /** Returns a user that is in exactly these groups. */
  public static KafkaPrincipal of(KafkaPrincipal user, Collection<String> groups) {
    return groups.isEmpty()
        ? user
        : new UserWithGroups(user, groups.stream().distinct().sorted().toList(), false);
  }

  /** Returns a user that may be in any group. Every group's DENY applies to it, and no ALLOW. */
  public static KafkaPrincipal ofUnknownGroups(KafkaPrincipal user) {
    return new UserWithGroups(user, List.of(), true);
  }

  /** Returns the groups that a principal is known to be in, in alphabetical order. */
  public static List<String> groupsOf(KafkaPrincipal principal) {
    return principal instanceof UserWithGroups user ? user.groups : List.of();
  }

  static boolean hasUnknownGroups(KafkaPrincipal principal) {
    return principal instanceof UserWithGroups user && user.isUnknown;
  }

  /** Returns a principal as plugins expect it, which may compare it with a parsed one. */
  static KafkaPrincipal withoutGroups(KafkaPrincipal principal) {
    return principal instanceof UserWithGroups ? Principals.base(principal) : principal;
  }

  /** Implements {@link Authorizer#serialize}. */
  static byte[] serialize(KafkaPrincipal principal) {
    if (!(principal instanceof UserWithGroups user)) {
      return new byte[0];
    }
    BytesWriter out = new BytesWriter();
    out.bool(user.isUnknown);
    out.number(user.groups.size());
    user.groups.forEach(out::string);
    return out.toByteArray();
  }

  /** Implements {@link Authorizer#deserialize}. */
  static KafkaPrincipal deserialize(KafkaPrincipal name, byte[] serialized) {
    if (serialized.length == 0) {
      return name;
    }
    try {
      BytesReader in = new BytesReader(serialized, "The list of groups");
      return in.bool() ? ofUnknownGroups(name) : of(name, in.list(in::string));
    } catch (UnreadableBytesException unreadable) {
      throw new KafkaException(unreadable.getMessage(), unreadable);
    }
  }
}
