package io.milena.metadata.image;

import org.apache.kafka.common.Uuid;

/** A change of the {@link LinksImage}. */
public sealed interface LinkRecord {

  /** Adds or replaces a link. */
  record LinkSet(Link link) implements LinkRecord {}

  /** Removes a link that has no topics. */
  record LinkRemoved(String name) implements LinkRecord {}

  /** Adds or replaces the mirror state of an existing topic. */
  record MirrorSet(Uuid topicId, Mirror mirror) implements LinkRecord {}
}
