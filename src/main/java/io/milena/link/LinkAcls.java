package io.milena.link;

import io.milena.metadata.image.security.Acl;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;

/** Selects the ACLs that a link copies, and those with which it blocks writes to the source. */
public final class LinkAcls {

  private LinkAcls() {}

  /**
   * Returns the ACLs that block a topic. The first has no effect: it records that a link, and not
   * an operator, has added the second.
   */
  public static List<Acl> block(String topic) {
    return List.of(denyWrites(topic, "User:milena-link-promotion"), denyWrites(topic, "User:*"));
  }

  private static Acl denyWrites(String topic, String principal) {
    return new Acl(
        ResourceType.TOPIC,
        topic,
        PatternType.LITERAL,
        principal,
        "*",
        AclOperation.WRITE,
        AclPermissionType.DENY);
  }

  /** Returns the blocks that are still needed to deny all writes to some topics. */
  public static List<Acl> missingBlocks(Set<Acl> acls, List<String> topics) {
    return topics.stream()
        .map(LinkAcls::block)
        .filter(block -> !acls.contains(block.getLast()))
        .flatMap(List::stream)
        .toList();
  }

  /**
   * Returns the blocks that a link has added for some topics, in the order in which to delete them.
   */
  public static List<Acl> blocks(Set<Acl> acls, List<String> topics) {
    return topics.stream()
        .map(LinkAcls::block)
        .filter(block -> acls.contains(block.getFirst()))
        .flatMap(block -> block.reversed().stream())
        .toList();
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
