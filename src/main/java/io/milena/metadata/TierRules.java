package io.milena.metadata;

import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.command.TierCommand;
import io.milena.metadata.config.TierConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.MetadataRecordCodec;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.metadata.image.tier.TierState;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * Decides the commands of tiered storage. The store only holds objects; these rules make them
 * valid.
 */
final class TierRules {
  /** The number of restore points above which the closest ones are thinned out. */
  static final int POINTS_MAX = 500;

  private TierRules() {}

  static Decision<MetadataReply.Done> decide(
      MetadataImage image, TierCommand command, DecisionContext context) {
    Draft draft = new Draft(image);
    TierState state = image.tier().state();
    try {
      switch (command) {
        case TierCommand.Confirm _ -> {}
        case TierCommand.Activate activate -> activate(draft, state, activate);
        case TierCommand.Commit commit -> commit(draft, state, commit);
        case TierCommand.DeleteRecords delete -> deleteRecords(draft, delete);
        case TierCommand.AddPoint add -> addPoint(draft, state, add);
        case TierCommand.BeginSweep sweep -> beginSweep(draft, state, sweep);
        case TierCommand.BeginRestore begin -> beginRestore(draft, state, begin);
        case TierCommand.RestoreSettings settings -> restoreSettings(draft, state, settings);
        case TierCommand.RestoreTopic topic -> restoreTopic(draft, state, topic, context);
        case TierCommand.ReportDamage report -> reportDamage(draft, report);
        case TierCommand.EndRestore end ->
            set(draft, state.withRestore(runningRestore(state).completed(end.rejected())));
      }
      return draft.decided(new MetadataReply.Done(Errors.NONE, ""));
    } catch (Rejection rejection) {
      return new Draft(image)
          .decided(new MetadataReply.Done(rejection.error(), rejection.reason()));
    }
  }

  /** Gives up the remote records of a topic whose tiering has been disabled. */
  static void onTopicConfigured(Draft draft, String name) {
    TopicImage topic = draft.image().topic(name);
    if (topic != null && !TierConfigs.isTiered(draft.image(), name)) {
      clear(draft, topic.id(), TierPointer::tiered);
    }
  }

  static void clear(Draft draft, Uuid topicId, Predicate<TierPointer> filter) {
    new TreeMap<>(draft.image().tier().ofTopic(topicId))
        .forEach((partition, pointer) -> {
          if (filter.test(pointer)) {
            set(draft, topicId, partition, TierPointer.NONE.withSeed(pointer.seed()));
          }
        });
  }

  private static void activate(Draft draft, TierState state, TierCommand.Activate command) {
    requireCurrent(state.home().equals(command.before()), "the cluster's directory in the bucket");
    if (!command.hasObjects()) {
      if (draft.image().tier().isRequired()) {
        throw new Rejection(
            Errors.INVALID_CONFIG, "tiered topics have their records in " + state.home().url());
      }
      new TreeSet<>(draft.image().tier().pointers().keySet())
          .forEach(topicId -> clear(draft, topicId, _ -> true));
    }
    boolean isSame = state.home().namespace() == command.after().namespace();
    TierState.Restore restore = state.restore();
    if (restore != null && !isSame && !state.home().equals(TierState.NONE.home())) {
      // A copy of a restored cluster inherits from that cluster, and not from the first bucket.
      restore = restore.withoutSource();
    }
    // Skipping a generation rejects the uploads that are in progress.
    set(
        draft,
        new TierState(
            command.after(),
            state.generation() + 2,
            state.sweptMs(),
            isSame ? state.points() : List.of(),
            restore));
  }

  private static void commit(Draft draft, TierState state, TierCommand.Commit command) {
    TopicImage topic =
        ledTopic(draft.image(), command.topicId(), command.partition(), command.leaderEpoch());
    TierPointer current = draft.image().tier().pointer(topic.id(), command.partition());
    TierPointer before = command.before();
    TierPointer after = command.after();
    requireCurrent(command.generation() >= state.generation() - 1, "the generation");
    requireCurrent(
        after.tiered() == TierConfigs.isTiered(draft.image(), topic.name())
            || (after.tiered() && current.tiered()),
        "remote.storage.enable");
    requireCurrent(
        current.tiered() == before.tiered()
            && current.endOffset() == before.endOffset()
            && Objects.equals(current.manifest(), before.manifest()),
        "the list of objects");
    if (current.tiered() && after.endOffset() < current.endOffset()) {
      throw new Rejection(Errors.INVALID_REQUEST, "the tiered end offset must not decrease");
    }
    if (!current.damaged().equals(before.damaged())) {
      after = after.withDamaged(after.damaged().plus(current.damaged()));
    }
    // Records that were deleted during the upload stay deleted.
    boolean isTrimmed = current.tiered() || current.startOffset() != before.startOffset();
    set(
        draft,
        topic.id(),
        command.partition(),
        isTrimmed ? after.startingAt(current.startOffset()) : after);
  }

  private static void reportDamage(Draft draft, TierCommand.ReportDamage report) {
    TierPointer pointer = draft.image().tier().pointer(report.topicId(), report.partition());
    set(
        draft,
        report.topicId(),
        report.partition(),
        pointer.withDamaged(pointer.damaged().plus(report.offsets())));
  }

  private static void deleteRecords(Draft draft, TierCommand.DeleteRecords command) {
    TopicImage topic =
        ledTopic(draft.image(), command.topicId(), command.partition(), command.leaderEpoch());
    set(
        draft,
        topic.id(),
        command.partition(),
        draft.image().tier().pointer(topic.id(), command.partition()).startingAt(command.offset()));
  }

  private static TopicImage ledTopic(
      MetadataImage image, Uuid topicId, int partition, int leaderEpoch) {
    TopicImage topic = image.topic(topicId);
    if (topic == null || !topic.has(partition)) {
      throw new Rejection(Errors.UNKNOWN_TOPIC_OR_PARTITION, "the topic has been deleted");
    }
    ReplicaSetImage set = image.replicaSetOf(topic.partitions().get(partition));
    if (set.leaderEpoch() != leaderEpoch || set.leader() == ReplicaSetImage.NO_LEADER) {
      throw new Rejection(Errors.NOT_LEADER_OR_FOLLOWER, "the partition's leader has changed");
    }
    return topic;
  }

  private static void addPoint(Draft draft, TierState state, TierCommand.AddPoint command) {
    TierState.Point point = command.point();
    requireCurrent(point.object().generation() == state.generation(), "the generation");
    requireCurrent(
        command.previousMs() == state.lastPointMs() && point.timeMs() > state.lastPointMs(),
        "the newest restore point");
    List<TierState.Point> points = new ArrayList<>(state.points());
    points.add(point);
    if (points.size() > POINTS_MAX) {
      int closest =
          IntStream.range(1, points.size() - 1)
              .boxed()
              .min(
                  Comparator.comparingLong(
                      i -> points.get(i + 1).timeMs() - points.get(i - 1).timeMs()))
              .orElseThrow();
      points.remove(closest);
    }
    set(draft, state.withPoints(points));
  }

  private static void beginSweep(Draft draft, TierState state, TierCommand.BeginSweep command) {
    requireCurrent(command.generation() == state.generation(), "the generation");
    List<TierState.Point> points = new ArrayList<>(state.points());
    while (points.size() > 1 && points.get(1).timeMs() <= command.retainedMs()) {
      points.removeFirst();
    }
    set(
        draft,
        new TierState(
            state.home(), state.generation() + 1, command.nowMs(), points, state.restore()));
  }

  private static void beginRestore(Draft draft, TierState state, TierCommand.BeginRestore command) {
    if (state.restore() != null && state.restore().request().equals(command.restore().request())) {
      return; // Another node was first.
    }
    if (!draft.image().topicsById().isEmpty() || draft.image().next().producerId() > 0) {
      throw new Rejection(
          Errors.INVALID_REQUEST,
          "a restore creates a new cluster, but this one has run before: use empty data"
              + " directories");
    }
    draft.add(new MetadataRecord.ProducerIdsAllocated(command.nextProducerId()));
    set(draft, state.withRestore(command.restore()));
  }

  private static void restoreSettings(
      Draft draft, TierState state, TierCommand.RestoreSettings command) {
    var _ = runningRestore(state);
    for (MetadataRecord record :
        MetadataRecordCodec.decode(Base64.getDecoder().decode(command.records()))) {
      if (!(record instanceof MetadataRecord.ConfigsChanged
          || record instanceof MetadataRecord.SecurityChanged)) {
        throw new Rejection(
            Errors.INVALID_REQUEST, "the restore point contains a record that is not a setting");
      }
      draft.add(record);
    }
  }

  private static void restoreTopic(
      Draft draft, TierState state, TierCommand.RestoreTopic command, DecisionContext context) {
    requireCurrent(
        state.isRestoring()
            ? runningRestore(state).point().equals(command.point())
            : state.points().stream().anyMatch(point -> point.object().equals(command.point())),
        "the list of restore points");
    if (draft.image().topic(command.topicId()) != null
        || Uuid.RESERVED.contains(command.topicId())) {
      throw new Rejection(Errors.TOPIC_ALREADY_EXISTS, "the topic ID is in use");
    }
    TopicRules.restore(draft, command.topic(), command.topicId(), context);
    for (PartitionImage partition :
        Objects.requireNonNull(draft.image().topic(command.topicId())).partitions()) {
      ReplicaSetImage set = draft.image().replicaSetOf(partition);
      int increase = command.leaderEpoch() - set.leaderEpoch();
      if (increase > 0) {
        draft.change(
            set,
            set.next()
                .leaderEpoch(command.leaderEpoch())
                .lossAcceptedEpoch(
                    set.lossAcceptedEpoch() + (set.awaitsUncleanElection() ? increase : 0))
                .build());
      }
      set(
          draft,
          command.topicId(),
          partition.partition(),
          command.pointers().get(partition.partition()));
    }
  }

  private static TierState.Restore runningRestore(TierState state) {
    requireCurrent(state.isRestoring(), "the state of the restore");
    return Objects.requireNonNull(state.restore());
  }

  private static void requireCurrent(boolean isCurrent, String subject) {
    if (!isCurrent) {
      throw new Rejection(Errors.INVALID_UPDATE_VERSION, subject + " has changed in the meantime");
    }
  }

  private static void set(Draft draft, TierState state) {
    draft.add(new MetadataRecord.TierStateChanged(state));
  }

  private static void set(Draft draft, Uuid topicId, int partition, TierPointer pointer) {
    if (!pointer.equals(draft.image().tier().pointer(topicId, partition))) {
      draft.add(new MetadataRecord.TierPointerChanged(topicId, partition, pointer));
    }
  }
}
