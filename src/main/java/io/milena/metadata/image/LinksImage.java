package io.milena.metadata.image;

import io.milena.metadata.image.security.Acl;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;
import org.pcollections.PSet;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/**
 * The cluster links and their topics.
 *
 * @param mirrors the mirror states by topic ID
 * @param offsets the checksums of {@link LinkRecord.OffsetsCopied} by topic ID and group
 * @param acls the ACLs that each link has seen in its source
 */
public record LinksImage(
    PMap<String, Link> byName,
    PMap<Uuid, Mirror> mirrors,
    PMap<Uuid, PMap<String, List<Long>>> offsets,
    PMap<String, PSet<Acl>> acls) {

  /** The image without any links. */
  public static final LinksImage EMPTY =
      new LinksImage(
          HashTreePMap.empty(), HashTreePMap.empty(), HashTreePMap.empty(), TreePMap.empty());

  /** Returns the checksums of the copied offsets of a topic, ordered by group. */
  public PMap<String, List<Long>> copiedOffsets(Uuid topicId) {
    return offsets.getOrDefault(topicId, TreePMap.<String, List<Long>>empty());
  }

  /** Returns the ACLs that a link has seen in its source. */
  public PSet<Acl> sourceAcls(String link) {
    return acls.getOrDefault(link, TreePSet.<Acl>empty());
  }

  LinksImage with(LinkRecord record) {
    return switch (record) {
      case LinkRecord.LinkSet(Link link) ->
          new LinksImage(byName.plus(link.name(), link), mirrors, offsets, acls);
      case LinkRecord.LinkRemoved(String name) ->
          new LinksImage(byName.minus(name), mirrors, offsets, acls.minus(name));
      case LinkRecord.MirrorSet(Uuid topicId, Mirror mirror) ->
          new LinksImage(
              byName,
              mirrors.plus(topicId, mirror),
              mirror.link().isEmpty() ? offsets.minus(topicId) : offsets,
              acls);
      case LinkRecord.OffsetsCopied(Uuid topicId, String group, List<Long> checksums) -> {
        PMap<String, List<Long>> groups =
            checksums.isEmpty()
                ? copiedOffsets(topicId).minus(group)
                : copiedOffsets(topicId).plus(group, checksums);
        yield new LinksImage(
            byName,
            mirrors,
            groups.isEmpty() ? offsets.minus(topicId) : offsets.plus(topicId, groups),
            acls);
      }
      case LinkRecord.SourceAclChanged(String link, Acl acl, boolean isPresent) -> {
        PSet<Acl> seen = isPresent ? sourceAcls(link).plus(acl) : sourceAcls(link).minus(acl);
        yield new LinksImage(
            byName, mirrors, offsets, seen.isEmpty() ? acls.minus(link) : acls.plus(link, seen));
      }
    };
  }

  LinksImage withoutTopic(Uuid topicId) {
    return new LinksImage(byName, mirrors.minus(topicId), offsets.minus(topicId), acls);
  }

  /** Returns the records that rebuild this image from an empty one, in a deterministic order. */
  List<LinkRecord> toRecords() {
    List<LinkRecord> records = new ArrayList<>();
    new TreeMap<>(byName).values().forEach(link -> records.add(new LinkRecord.LinkSet(link)));
    new TreeMap<>(mirrors)
        .forEach((id, mirror) -> records.add(new LinkRecord.MirrorSet(id, mirror)));
    new TreeMap<>(offsets)
        .forEach((id, groups) ->
            groups.forEach((group, checksums) ->
                records.add(new LinkRecord.OffsetsCopied(id, group, checksums))));
    acls.forEach((link, seen) ->
        seen.forEach(acl -> records.add(new LinkRecord.SourceAclChanged(link, acl, true))));
    return records;
  }
}
