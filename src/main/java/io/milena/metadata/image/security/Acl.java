package io.milena.metadata.image.security;

import java.util.Comparator;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/**
 * An access control entry, which allows or denies a principal an operation on matching resources
 * (KIP-11, KIP-290).
 *
 * @param name the resource name or prefix; the literal {@code *} matches every resource of the type
 * @param pattern LITERAL or PREFIXED
 * @param principal a principal such as {@code User:ana}; {@code User:*} matches every user
 * @param host the client's IP address or network, or {@code *}
 */
public record Acl(
    ResourceType type,
    String name,
    PatternType pattern,
    String principal,
    String host,
    AclOperation operation,
    AclPermissionType permission)
    implements Comparable<Acl> {
  private static final Comparator<Acl> ORDER =
      Comparator.comparing(Acl::type)
          .thenComparing(Acl::name)
          .thenComparing(Acl::pattern)
          .thenComparing(Acl::principal)
          .thenComparing(Acl::host)
          .thenComparing(Acl::operation)
          .thenComparing(Acl::permission);

  public static Acl of(AclBinding binding) {
    ResourcePattern resource = binding.pattern();
    AccessControlEntry entry = binding.entry();
    return new Acl(
        resource.resourceType(),
        resource.name(),
        resource.patternType(),
        entry.principal(),
        entry.host(),
        entry.operation(),
        entry.permissionType());
  }

  /** Converts this ACL to Kafka's representation. */
  public AclBinding toBinding() {
    return new AclBinding(
        new ResourcePattern(type, name, pattern),
        new AccessControlEntry(principal, host, operation, permission));
  }

  @Override
  public int compareTo(Acl other) {
    return ORDER.compare(this, other);
  }
}
