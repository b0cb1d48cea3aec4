package io.milena.metadata.image;

import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import io.milena.common.UnreadableBytesException;
import io.milena.metadata.image.Mirror.State;
import io.milena.metadata.image.security.Acl;
import io.milena.metadata.image.security.SecurityRecordCodec;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/** Serializes a {@link LinkRecord} as a type byte and its fields in order. */
final class LinkRecordCodec {

  private static final int LINK_SET = 1;
  private static final int LINK_REMOVED = 2;
  private static final int MIRROR_SET = 3;
  private static final int OFFSETS_COPIED = 4;
  private static final int SOURCE_ACL_CHANGED = 5;

  private LinkRecordCodec() {}

  static void write(BytesWriter out, LinkRecord record) {
    switch (record) {
      case LinkRecord.LinkSet(Link link) -> {
        out.u8(LINK_SET);
        out.string(link.name());
        out.string(link.sourceClusterId());
        out.list(
            new TreeMap<>(link.clientSettings()).entrySet(),
            setting -> {
              out.string(setting.getKey());
              out.string(setting.getValue());
            });
        out.string(link.topics());
        out.number(link.bytesPerSecond());
        out.number(link.sharedProducerIdEnd());
      }
      case LinkRecord.LinkRemoved(String name) -> {
        out.u8(LINK_REMOVED);
        out.string(name);
      }
      case LinkRecord.MirrorSet(Uuid topicId, Mirror mirror) -> {
        out.u8(MIRROR_SET);
        out.uuid(topicId);
        out.string(mirror.link());
        out.uuid(mirror.sourceTopicId());
        out.string(mirror.state().name());
        out.string(mirror.reason());
        out.number(mirror.sinceMs());
        out.number(mirror.generation());
        out.list(mirror.switchOffsets(), out::number);
        out.list(mirror.foreignProducerIds(), out::number);
      }
      case LinkRecord.OffsetsCopied(Uuid topicId, String group, List<Long> checksums) -> {
        out.u8(OFFSETS_COPIED);
        out.uuid(topicId);
        out.string(group);
        out.list(checksums, out::number);
      }
      case LinkRecord.SourceAclChanged(String link, Acl acl, boolean isPresent) -> {
        out.u8(SOURCE_ACL_CHANGED);
        out.string(link);
        SecurityRecordCodec.writeAcl(out, acl);
        out.bool(isPresent);
      }
    }
  }

  static LinkRecord read(BytesReader in) {
    int type = in.u8();
    return switch (type) {
      case LINK_SET ->
          new LinkRecord.LinkSet(
              new Link(
                  in.string(),
                  in.string(),
                  readSettings(in),
                  in.string(),
                  in.number(),
                  in.number()));
      case LINK_REMOVED -> new LinkRecord.LinkRemoved(in.string());
      case MIRROR_SET ->
          new LinkRecord.MirrorSet(
              in.uuid(),
              new Mirror(
                  in.string(),
                  in.uuid(),
                  readState(in),
                  in.string(),
                  in.number(),
                  in.int32(),
                  in.list(in::number),
                  in.list(in::number)));
      case OFFSETS_COPIED ->
          new LinkRecord.OffsetsCopied(in.uuid(), in.string(), in.list(in::number));
      case SOURCE_ACL_CHANGED ->
          new LinkRecord.SourceAclChanged(in.string(), SecurityRecordCodec.readAcl(in), in.bool());
      default -> throw new UnreadableBytesException("unknown link record type " + type);
    };
  }

  private static Map<String, String> readSettings(BytesReader in) {
    Map<String, String> settings = new HashMap<>();
    for (int left = in.count(); left > 0; left--) {
      settings.put(in.string(), in.string());
    }
    return settings;
  }

  private static State readState(BytesReader in) {
    String name = in.string();
    return Stream.of(State.values())
        .filter(state -> state.name().equals(name))
        .findFirst()
        .orElseThrow(() -> new UnreadableBytesException("unknown mirror state " + name));
  }
}
