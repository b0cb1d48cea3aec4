package io.milena.metadata;

import static java.util.Objects.requireNonNull;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.config.SchemaValidation;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.Link;
import io.milena.metadata.image.LinkRecord;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.Mirror;
import io.milena.metadata.image.Mirror.State;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** Decides the commands of cluster links. See docs/internals/cluster-link.md. */
final class LinkRules {

  /** Each link has threads and buffers on every node. */
  private static final int LINKS_MAX = 16;

  /** Limits the heap for the pairs of a group and a topic whose offsets are copied. */
  private static final int COPIED_OFFSETS_MAX = 200_000;

  /**
   * An epoch is raised to a multiple of this, so that few elections in the source require it. With
   * a fixed margin instead, two clusters that mirror each other would raise their epochs forever.
   */
  private static final int EPOCH_STEP = 100;

  /** A higher epoch of a source is corrupt, and would leave the set too few elections. */
  private static final int SOURCE_EPOCH_MAX = 1 << 30;

  /** Producer IDs stay below 2^53, so that JavaScript represents them exactly. */
  private static final int PRODUCER_ID_RANGES = 4_096;

  /**
   * The states that end some kind of append. They begin with a new leader epoch, so a replica that
   * reports that epoch has applied them.
   */
  private static final Set<State> FENCED =
      Set.of(State.FAILING_OVER, State.FINISHING, State.TRUNCATING);

  private LinkRules() {}

  static Decision<MetadataReply.Done> put(
      MetadataImage image, MetadataCommand.PutLink command, DecisionContext context) {
    return atomically(
        image,
        draft -> {
          Link link = command.link();
          Link old = image.topics().links().byName().get(link.name());
          if (old != null && !old.sourceClusterId().equals(link.sourceClusterId())) {
            throw rejection(
                "the source of the link is the cluster %s, not %s"
                    .formatted(old.sourceClusterId(), link.sourceClusterId()));
          }
          if (old == null && image.topics().links().byName().size() >= LINKS_MAX) {
            throw rejection("a cluster can have at most " + LINKS_MAX + " links: delete one first");
          }
          add(draft, new LinkRecord.LinkSet(link));
          if (image.next().producerId() < Link.PRODUCER_ID_DISTANCE) {
            // The range is random, because the source may be a linked cluster too.
            long range =
                2L + Math.floorMod(context.topicIds().get().hashCode(), PRODUCER_ID_RANGES);
            draft.add(new MetadataRecord.ProducerIdsAllocated(range * Link.PRODUCER_ID_DISTANCE));
          }
        });
  }

  static Decision<MetadataReply.Done> reseal(
      MetadataImage image, MetadataCommand.ResealLink command) {
    return atomically(
        image,
        draft -> {
          if (command
              .expected()
              .equals(image.topics().links().byName().get(command.next().name()))) {
            add(draft, new LinkRecord.LinkSet(command.next()));
          }
        });
  }

  static Decision<MetadataReply.Done> delete(
      MetadataImage image, MetadataCommand.DeleteLink command, DecisionContext context) {
    return atomically(
        image,
        draft -> {
          requireLink(image, command.name());
          new TreeMap<>(image.topics().links().mirrors())
              .forEach((id, mirror) -> {
                if (!mirror.link().equals(command.name())) {
                  return;
                }
                if (mirror.state() == State.PROMOTED) {
                  add(draft, new LinkRecord.MirrorSet(id, mirror.unlinked()));
                } else if (command.mirrors().contains(id) && !mirror.state().acceptsWrites()) {
                  deleteTopic(draft, id, context);
                } else {
                  throw rejection(
                      "the topic %s is %s: finish its move, or %s"
                          .formatted(
                              requireNonNull(image.topic(id)).name(),
                              mirror.state().label(),
                              mirror.state().acceptsWrites()
                                  ? "end it with 'link pause'"
                                  : "delete read-only topics with --delete-mirrors"));
                }
              });
          add(draft, new LinkRecord.LinkRemoved(command.name()));
        });
  }

  static Decision<MetadataReply.Done> recordAcls(
      MetadataImage image, MetadataCommand.RecordSourceAcls command) {
    return atomically(
        image,
        draft -> {
          if (ClusterFeatures.formats(image) >= LinkRecord.SourceAclChanged.FORMATS_LEVEL) {
            command.changes().stream()
                .filter(change -> image.topics().links().byName().containsKey(change.link()))
                .forEach(change -> add(draft, change));
          }
        });
  }

  private static void deleteTopic(Draft draft, Uuid id, DecisionContext context) {
    var reference = new MetadataCommand.TopicReference(Optional.empty(), Optional.of(id));
    var deletion =
        TopicRules.delete(
            draft.image(), new MetadataCommand.DeleteTopics(List.of(reference)), context);
    MetadataReply.TopicDeleted result = deletion.reply().topics().getFirst();
    if (result.error() != Errors.NONE) {
      throw new Rejection(
          result.error(),
          isDispensable(draft.image(), requireNonNull(draft.image().topic(id)).name())
              ? result.message()
              : "the promoted topics need the schemas in _schemas: keep them with 'link promote"
                  + " --topics _schemas', or with 'link failover' if the source is unavailable");
    }
    deletion.records().forEach(draft::add);
  }

  static Decision<MetadataReply.Done> createMirror(
      MetadataImage image, MetadataCommand.CreateMirror command, DecisionContext context) {
    return atomically(
        image,
        draft -> {
          String name = command.topic().name();
          requireLink(image, command.mirror().link());
          if (image.topic(name) != null && !command.mirror().equals(image.topics().mirror(name))) {
            throw new Rejection(
                Errors.TOPIC_ALREADY_EXISTS, "Topic '" + name + "' already exists.");
          }
          TopicRules.createOrGrow(draft, command.topic(), context);
          add(
              draft,
              new LinkRecord.MirrorSet(
                  requireNonNull(draft.image().topic(name)).id(), command.mirror()));
        });
  }

  static Decision<MetadataReply.Done> change(
      MetadataImage image, MetadataCommand.ChangeMirrors command) {
    return atomically(
        image,
        draft -> {
          Map<Integer, ReplicaSetImage> fenced = new TreeMap<>();
          for (MetadataCommand.MirrorChange change : command.changes()) {
            requireLink(image, change.next().link());
            TopicImage topic = image.topic(change.topicId());
            if (topic == null
                || !change
                    .expected()
                    .equals(Optional.ofNullable(image.topics().mirror(topic.name())))) {
              throw rejection(
                  "a topic was changed concurrently: check the status of the link, and try again");
            }
            add(draft, new LinkRecord.MirrorSet(topic.id(), change.next()));
            if (change.next().state() == State.TRUNCATING) {
              // A backup may contain the truncated records, under leader epochs that will be used
              // again.
              TierRules.clear(draft, topic.id(), pointer -> !pointer.tiered());
            }
            if (needsNewEpoch(change)) {
              topic
                  .partitions()
                  .forEach(each -> fenced.put(each.replicaSetId(), image.replicaSetOf(each)));
            }
          }
          fenced.values().forEach(set -> setEpoch(draft, set, set.leaderEpoch() + 1));
          if (command.highestProducerId() >= image.next().producerId()) {
            draft.add(
                new MetadataRecord.ProducerIdsAllocated(
                    command.highestProducerId() + Link.PRODUCER_ID_DISTANCE));
          }
        });
  }

  /**
   * A new epoch also voids the divergence responses that precede the start of a copy, and separates
   * the records after a promotion from the copied ones.
   */
  private static boolean needsNewEpoch(MetadataCommand.MirrorChange change) {
    State old = change.expected().map(Mirror::state).orElse(null);
    State next = change.next().state();
    return FENCED.contains(next)
        || old == State.TRUNCATING
        || (old == State.PROMOTING && next == State.PROMOTED)
        || (old == State.PROMOTED && next == State.RETURNED);
  }

  static Decision<MetadataReply.Done> recordOffsets(
      MetadataImage image, MetadataCommand.RecordCopiedOffsets command) {
    return atomically(
        image,
        draft -> {
          for (LinkRecord.OffsetsCopied copy : command.copies()) {
            Mirror mirror = image.topics().links().mirrors().get(copy.topicId());
            if (mirror != null && !mirror.link().isEmpty()) {
              add(draft, copy);
            }
          }
          if (draft.image().topics().links().offsets().values().stream().mapToInt(Map::size).sum()
              > COPIED_OFFSETS_MAX) {
            throw rejection(
                "links copy the offsets of at most %d pairs of a group and a topic: delete unused groups"
                    .formatted(COPIED_OFFSETS_MAX));
          }
        });
  }

  /**
   * Returns whether a topic is only a copy. Promoted topics depend on the mirror of the schemas.
   */
  static boolean isDispensable(MetadataImage image, String topic) {
    Mirror mirror = image.topics().mirror(topic);
    return mirror != null
        && !mirror.state().acceptsWrites()
        && (!topic.equals(SchemaValidation.TOPIC)
            || image.topics().links().mirrors().values().stream()
                .noneMatch(each -> each.state().acceptsWrites()));
  }

  static Decision<MetadataReply.Done> raiseEpoch(
      MetadataImage image, MetadataCommand.RaiseLeaderEpoch command) {
    return atomically(
        image,
        draft -> {
          if (command.sourceEpoch() > SOURCE_EPOCH_MAX) {
            throw rejection(
                "the leader epoch %d of the source is too high".formatted(command.sourceEpoch()));
          }
          ReplicaSetImage set = image.replicaSets().get(command.setId());
          if (set != null && set.leaderEpoch() < command.sourceEpoch()) {
            setEpoch(draft, set, Math.ceilDiv(command.sourceEpoch(), EPOCH_STEP) * EPOCH_STEP);
          }
        });
  }

  /** A set without a leader is unchanged, because its election starts a new epoch anyway. */
  private static void setEpoch(Draft draft, ReplicaSetImage set, int epoch) {
    if (set.leader() != ReplicaSetImage.NO_LEADER) {
      draft.change(set, set.next().leaderEpoch(epoch).build());
    }
  }

  private static void requireLink(MetadataImage image, String name) {
    if (!image.topics().links().byName().containsKey(name)) {
      throw new Rejection(Errors.RESOURCE_NOT_FOUND, "the link '" + name + "' does not exist");
    }
  }

  private static void add(Draft draft, LinkRecord record) {
    draft.add(new MetadataRecord.LinkChanged(record));
  }

  private static Rejection rejection(String reason) {
    return new Rejection(Errors.INVALID_REQUEST, reason);
  }

  private static Decision<MetadataReply.Done> atomically(
      MetadataImage image, Consumer<Draft> rule) {
    Draft draft = new Draft(image);
    try {
      rule.accept(draft);
      return draft.decided(new MetadataReply.Done(Errors.NONE, ""));
    } catch (Rejection e) {
      return new Draft(image).decided(new MetadataReply.Done(e.error(), e.reason()));
    }
  }
}
