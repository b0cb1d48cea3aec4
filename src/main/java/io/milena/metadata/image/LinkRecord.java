package io.milena.metadata.image;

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
}
