package io.milena.link;

import io.milena.common.notation.Excerpts;
import io.milena.metadata.image.security.Acl;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/** Selects the ACLs that a link copies, and those with which it blocks writes to the source. */
public final class LinkAcls {

  /** The principal that matches all users. */
  public static final String EVERYONE = "User:*";

  private static final String MARK = "User:milena-link-promotion";
  private static final String MARK_FOR = MARK + "-for-";

  private LinkAcls() {}

  /**
   * Returns the ACLs that block a topic for everyone. The first has no effect: it records that a
   * link, and not an operator, has added the second.
   */
  public static List<Acl> block(String topic) {
    return block(topic, EVERYONE);
  }

  private static List<Acl> block(String topic, String principal) {
    return Stream.of(principal.equals(EVERYONE) ? MARK : MARK_FOR + principal, principal)
        .map(each -> rule(topic, each, AclOperation.WRITE, AclPermissionType.DENY))
        .toList();
  }

  /** Returns the ACLs with which everyone but one principal may describe a topic. */
  public static List<Acl> probe(String topic, String principal) {
    return List.of(
        rule(topic, EVERYONE, AclOperation.DESCRIBE, AclPermissionType.ALLOW),
        rule(topic, principal, AclOperation.DESCRIBE, AclPermissionType.DENY));
  }

  private static Acl rule(
      String topic, String principal, AclOperation operation, AclPermissionType permission) {
    return new Acl(
        ResourceType.TOPIC, topic, PatternType.LITERAL, principal, "*", operation, permission);
  }

  /** Returns the blocks that are still needed to deny all writes to some topics. */
  public static List<Acl> missingBlocks(Set<Acl> acls, List<String> topics) {
    return topics.stream().flatMap(topic -> missingBlock(acls, topic, EVERYONE).stream()).toList();
  }

  /** Returns the block of one principal, or nothing if its writes are already denied. */
  public static List<Acl> missingBlock(Set<Acl> acls, String topic, String principal) {
    List<Acl> block = block(topic, principal);
    return acls.contains(block.getLast()) ? List.of() : block;
  }

  /**
   * Returns the blocks that a link has added for some topics, in the order in which to delete them.
   */
  public static List<Acl> blocks(Set<Acl> acls, List<String> topics) {
    Set<String> names = new HashSet<>(topics);
    List<Acl> blocks = new ArrayList<>();
    for (Acl acl : acls) {
      String mark = acl.principal();
      if (mark.startsWith(MARK) && names.contains(acl.name())) {
        List<Acl> block =
            block(
                acl.name(),
                mark.startsWith(MARK_FOR) ? mark.substring(MARK_FOR.length()) : EVERYONE);
        if (block.getFirst().equals(acl)) {
          blocks.addAll(block.reversed());
        }
      }
    }
    return blocks;
  }

  /** Returns the principals that an ACL allows to write to a topic. */
  public static Set<String> writers(Set<Acl> acls, String topic) {
    return of(acls, topic)
        .filter(acl ->
            acl.permission() == AclPermissionType.ALLOW
                && (acl.operation() == AclOperation.WRITE || acl.operation() == AclOperation.ALL))
        .map(Acl::principal)
        .collect(Collectors.toSet());
  }

  /**
   * Returns why producers can write to a topic if all its writers but the link are denied.
   *
   * @param own the principals that match the link's user
   */
  public static Optional<String> whyAdmitsProducers(Set<String> writers, Set<String> own) {
    if (writers.contains(EVERYONE)) {
      return Optional.of("an ACL allows all users to write");
    }
    if (own.contains(KafkaPrincipal.ANONYMOUS.toString())) {
      return Optional.of("the link does not authenticate");
    }
    return own.containsAll(writers)
        ? Optional.of("only the link's user has WRITE, so they probably share that user")
        : Optional.empty();
  }

  /** Returns those of some topics to which no ACL applies. */
  public static List<String> withoutAcls(Set<Acl> acls, List<String> topics) {
    return topics.stream().filter(topic -> of(acls, topic).findAny().isEmpty()).toList();
  }

  /** Explains why a promotion does not block topics {@link #withoutAcls}. */
  public static String describeLockout(List<String> topics) {
    return "with allow.everyone.if.no.acl.found=true, blocking writes would also deny reads to"
        + " everyone but super users, because these topics have no ACL: "
        + Excerpts.list(topics);
  }

  private static Stream<Acl> of(Set<Acl> acls, String topic) {
    NavigableSet<String> names = new TreeSet<>(Set.of(topic));
    return acls.stream()
        .filter(acl -> acl.type() == ResourceType.TOPIC && appliesToAny(acl, names));
  }

  /** Returns all ACLs except for blocks, and for those that apply only to other topics. */
  public static List<Acl> copied(Set<Acl> acls, List<String> topics) {
    Set<Acl> blocks = Set.copyOf(blocks(acls, topics));
    TreeSet<String> names = new TreeSet<>(topics);
    return acls.stream()
        .filter(acl ->
            !blocks.contains(acl) && (acl.type() != ResourceType.TOPIC || appliesToAny(acl, names)))
        .toList();
  }

  private static boolean appliesToAny(Acl acl, NavigableSet<String> topics) {
    String next = topics.ceiling(acl.name());
    return acl.pattern() == PatternType.PREFIXED
        ? next != null && next.startsWith(acl.name())
        : acl.name().equals("*") || acl.name().equals(next);
  }
}
