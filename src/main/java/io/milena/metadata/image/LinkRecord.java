package io.milena.metadata.image;

import io.milena.metadata.image.security.Acl;
import java.util.List;
import org.apache.kafka.common.Uuid;

/** A change of the {@link LinksImage}. */
public sealed interface LinkRecord {

  /** Adds or replaces a link. */
  record LinkSet(Link link) implements LinkRecord {}

  /** Removes a link that has no topics. */
  record LinkRemoved(String name) implements LinkRecord {}

  /** Adds or replaces the mirror state of an existing topic. */
  record MirrorSet(Uuid topicId, Mirror mirror) implements LinkRecord {}

  /**
   * Identifies the offsets of a group for a topic that a link has copied, in either direction.
   *
   * @param checksums one checksum, several while the copy changes, or none to remove the entry
   */
  record OffsetsCopied(Uuid topicId, String group, List<Long> checksums) implements LinkRecord {}

  /** Adds an ACL to those that a link has seen in its source, or removes it. */
  record SourceAclChanged(String link, Acl acl, boolean isPresent) implements LinkRecord {
    /** The level of the formats that this record requires. */
    public static final short FORMATS_LEVEL = 11;
  }
}
