package io.milena.metadata.image;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;

/**
 * The cluster links and their topics.
 *
 * @param mirrors the mirror states by topic ID
 */
public record LinksImage(PMap<String, Link> byName, PMap<Uuid, Mirror> mirrors) {

  /** The image without any links. */
  public static final LinksImage EMPTY = new LinksImage(HashTreePMap.empty(), HashTreePMap.empty());

  LinksImage with(LinkRecord record) {
    return switch (record) {
      case LinkRecord.LinkSet(Link link) -> new LinksImage(byName.plus(link.name(), link), mirrors);
      case LinkRecord.LinkRemoved(String name) -> new LinksImage(byName.minus(name), mirrors);
      case LinkRecord.MirrorSet(Uuid topicId, Mirror mirror) ->
          new LinksImage(byName, mirrors.plus(topicId, mirror));
    };
  }

  LinksImage withoutTopic(Uuid topicId) {
    return new LinksImage(byName, mirrors.minus(topicId));
  }

  /** Returns the records that rebuild this image from an empty one, in a deterministic order. */
  List<LinkRecord> toRecords() {
    List<LinkRecord> records = new ArrayList<>();
    new TreeMap<>(byName).values().forEach(link -> records.add(new LinkRecord.LinkSet(link)));
    new TreeMap<>(mirrors)
        .forEach((id, mirror) -> records.add(new LinkRecord.MirrorSet(id, mirror)));
    return records;
  }
}
