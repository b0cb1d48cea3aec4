package io.milena.link;

import io.milena.metadata.image.security.Acl;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.acl.AclPermissionType;

/**
 * The ACLs that a link has seen in its source. They distinguish a rule that the source has revoked
 * from one that only this cluster has ever had.
 *
 * @param known the rules to remember for the next comparison
 * @param revoked the rules to delete in this cluster
 */
public record SourceAcls(Set<Acl> known, List<Acl> revoked) {

  /**
   * Compares the source's current ACLs with the earlier ones. A DENY is never revoked, so that no
   * user of the source can lift a restriction here.
   *
   * @param theirs the source's ACLs for the topics
   * @param ours the ACLs of this cluster that no other link's source has
   * @param topics those that the link is copying. The rules of the others stay as they are, because
   *     the source may be retired after a promotion
   */
  public static SourceAcls compare(
      Set<Acl> earlier, List<Acl> theirs, Set<Acl> ours, List<String> topics) {
    Set<Acl> compared = topics.isEmpty() ? Set.of() : Set.copyOf(LinkAcls.copied(earlier, topics));
    Set<Acl> known = new HashSet<>(theirs);
    List<Acl> revoked =
        compared.stream()
            .filter(acl ->
                acl.permission() == AclPermissionType.ALLOW
                    && !known.contains(acl)
                    && ours.contains(acl))
            .sorted()
            .toList();
    earlier.stream()
        .filter(acl -> !compared.contains(acl) && ours.contains(acl))
        .forEach(known::add);
    return new SourceAcls(known, revoked);
  }
}
