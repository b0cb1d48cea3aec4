package io.milena.security;

import io.milena.common.Clock;
import io.milena.metadata.command.MetadataService.MetadataListener;
import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.security.Acl;
import java.net.InetAddress;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.pcollections.HashTreePSet;
import org.pcollections.PSet;

/** Authorizes requests against the ACLs in the latest metadata image that this node has applied. */
public final class AclAuthorizer implements Authorizer, MetadataListener {

  /**
   * The values of {@code authorizer.class.name} that select this authorizer, which are the names of
   * Kafka's built-in authorizers.
   */
  public static final Set<String> CLASS_NAMES =
      Set.of(
          "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
          "kafka.security.authorizer.AclAuthorizer",
          "kafka.security.auth.SimpleAclAuthorizer");

  private final Set<KafkaPrincipal> superUsers;
  private final boolean isAllowedWithoutRule;
  private final AuthorizationFailureLog denials;
  private PSet<Acl> acls = HashTreePSet.empty();
  private volatile AclRules rules;
  private volatile Map<String, ?> passwords = Map.of();

  /**
   * @param superUsers the principals that are allowed every operation
   * @param isAllowedWithoutRule the value of {@code allow.everyone.if.no.acl.found}
   */
  public AclAuthorizer(Set<KafkaPrincipal> superUsers, boolean isAllowedWithoutRule, Clock clock) {
    this.superUsers = superUsers;
    this.isAllowedWithoutRule = isAllowedWithoutRule;
    this.denials = new AuthorizationFailureLog(clock);
    this.rules = new AclRules(acls, superUsers, isAllowedWithoutRule);
  }

  /**
   * Applies ACL changes early, so that they are in effect by the time a client is notified of them.
   */
  @Override
  public void prepare(MetadataDelta delta, MetadataImage image) {
    onImage(delta, image);
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // The set is the same object until an ACL changes.
  public void onImage(MetadataDelta delta, MetadataImage image) {
    passwords = image.security().scramCredentials();
    if (image.security().acls() != acls) {
      acls = image.security().acls();
      rules = new AclRules(acls, superUsers, isAllowedWithoutRule);
    }
  }

  @Override
  public boolean allows(
      KafkaPrincipal principal,
      InetAddress host,
      AclOperation operation,
      ResourceType type,
      String name) {
    return explain(principal, host, operation, type, name).isAllowed();
  }

  @Override
  public boolean allowsAny(
      KafkaPrincipal principal, InetAddress host, AclOperation operation, ResourceType type) {
    return rules.allowsAny(withGroups(principal), host, operation, type);
  }

  @Override
  public boolean mayAllowMore(KafkaPrincipal principal, InetAddress at, InetAddress than) {
    return rules.mayAllowMore(withGroups(principal), at, than);
  }

  @Override
  public byte[] serialize(KafkaPrincipal principal) {
    return UserWithGroups.serialize(withGroups(principal));
  }

  @Override
  public KafkaPrincipal deserialize(KafkaPrincipal name, byte[] serialized) {
    return UserWithGroups.deserialize(name, serialized);
  }

  /**
   * A delegation token does not contain the groups of its owner, who may be in any group unless it
   * is a user with a password.
   */
  private KafkaPrincipal withGroups(KafkaPrincipal principal) {
    return principal.tokenAuthenticated() && !passwords.containsKey(principal.getName())
        ? UserWithGroups.ofUnknownGroups(principal)
        : principal;
  }

  @Override
  public Decision explain(
      KafkaPrincipal principal,
      InetAddress host,
      AclOperation operation,
      ResourceType type,
      String name) {
    return rules.decide(withGroups(principal), host, operation, type, name);
  }

  @Override
  public void logDenied(
      KafkaPrincipal principal,
      InetAddress host,
      AclOperation operation,
      ResourceType type,
      String name) {
    denials.logDenied(
        principal, host, operation, type, name, explain(principal, host, operation, type, name));
  }
}
