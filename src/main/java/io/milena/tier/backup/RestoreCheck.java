package io.milena.tier.backup;

import io.milena.common.AcceptedItems;
import io.milena.metadata.image.tier.ObjectId;
import io.milena.metadata.image.tier.OffsetSet;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.metadata.image.tier.TierState;
import io.milena.storage.batch.LogConfig;
import io.milena.tier.format.Bucket;
import io.milena.tier.format.DamagedObjectException;
import io.milena.tier.format.Extent;
import io.milena.tier.format.RestorePoint;
import io.milena.tier.format.RestorePoint.SavedTopic;
import io.milena.tier.format.StoredPoints;
import io.milena.tier.store.StoreFailures;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.jspecify.annotations.Nullable;

/**
 * Determines what a restore would lose, and rejects it unless the operator has accepted all of
 * that. The methods block, and modify nothing.
 *
 * @param accepted the arguments of {@code --accept}
 * @param skipsAccepted whether to leave the objects of a topic unchecked if its loss is accepted
 * @param isWithoutRetention whether the restored topics get no limits on their age and size
 * @param nowMs the time of the restore
 */
public record RestoreCheck(
    Inventory inventory,
    List<String> accepted,
    boolean skipsAccepted,
    boolean isWithoutRetention,
    long nowMs) {

  private static final String RECORDS = "records:";
  private static final String RETENTION = "retention:";
  private static final String TRANSACTIONS = "transactions";

  /** The default time until the first retention check. */
  private static final long RETENTION_MARGIN_MS = 300_000;

  private static final int PARTITIONS_AT_ONCE = 8;
  private static final int LISTED_MAX = 20;

  /**
   * Something that a restore does not bring back.
   *
   * @param item the argument of {@code --accept}, such as {@code records:orders}
   * @param problem a clause that describes it
   */
  public record Loss(String item, String problem) {

    /** Returns the loss of a topic's records by a fault. */
    static Loss ofRecords(String topic, Object problem) {
      return new Loss(RECORDS + topic, problem.toString());
    }

    /** Returns whether another restore point may have what this one has lost. */
    public boolean isFault() {
      return item.startsWith(RECORDS) || item.equals(TRANSACTIONS);
    }

    /** Returns whether a topic lacks records that the point was meant to have. */
    public boolean isIncomplete() {
      return item.startsWith(RECORDS) || item.startsWith(RETENTION);
    }

    /** Returns the name of the topic, if the item has one. */
    public String topic() {
      return item.substring(item.indexOf(':') + 1);
    }
  }

  private record Partition(SavedTopic topic, int index) {}

  /**
   * Returns the losses of a whole cluster.
   *
   * @param offsetsRetentionMs {@code offsets.retention.minutes} of the new cluster
   */
  public List<Loss> ofCluster(RestorePlan plan, long offsetsRetentionMs) {
    RestorePoint point = plan.point();
    List<Loss> losses = new ArrayList<>(ofTopics(point, point.topics()));
    if (nowMs - point.timeMs() > offsetsRetentionMs
        && point.topics().stream()
            .anyMatch(each ->
                each.name().equals(Topic.GROUP_METADATA_TOPIC_NAME) && each.sizeBytes() > 0)) {
      losses.add(
          new Loss(
              "offsets",
              "the offsets of groups without members expire at once, unless you raise"
                  + " offsets.retention.minutes"));
    }
    if (!plan.isAuthentic() && point.userCount() > 0) {
      losses.add(
          new Loss(
              "users",
              "the passwords of %d user(s) are not restored, because %s"
                  .formatted(
                      point.userCount(),
                      point.encryptedUsers().isEmpty()
                          ? "the original cluster had no MILENA_TIER_SECRET"
                          : "MILENA_TIER_SECRET is not set")));
    }
    return losses;
  }

  /** Returns the losses of some topics of a point. */
  List<Loss> ofTopics(RestorePoint point, List<SavedTopic> topics) {
    List<Loss> losses = new ArrayList<>();
    List<Partition> partitions = new ArrayList<>();
    for (SavedTopic topic : topics) {
      Optional<String> rejection = Restores.rejectionOf(topic);
      if (rejection.isPresent()) {
        losses.add(Loss.ofRecords(topic.name(), rejection.get()));
        continue;
      }
      point.lagging().stream()
          .filter(each -> each.partition().topic().equals(topic.name()))
          .forEach(each -> losses.add(Loss.ofRecords(topic.name(), each)));
      if (topic.coverage() != RestorePoint.Coverage.ALL
          && topic.partitions().stream().anyMatch(each -> each.seed() != null)) {
        losses.add(
            new Loss(
                "unsaved:" + topic.name(),
                topic.coverage() == RestorePoint.Coverage.NONE
                    ? "the topic was not backed up, and is restored empty"
                    : "the topic lacks the records since remote.log.copy.disable was set"));
      }
      IntStream.range(0, topic.partitions().size())
          .forEach(index -> partitions.add(new Partition(topic, index)));
    }
    partitions.stream()
        .gather(Gatherers.mapConcurrent(PARTITIONS_AT_ONCE, this::of))
        .forEachOrdered(losses::addAll);
    if (topics.stream().mapToInt(topic -> topic.partitions().size()).sum() > 1) {
      losses.addAll(splitTransactions(point, topics));
    }
    return losses;
  }

  private static List<Loss> splitTransactions(RestorePoint point, List<SavedTopic> topics) {
    List<Loss> losses = new ArrayList<>();
    if (point.hasStuckCommit()) {
      losses.add(new Loss(TRANSACTIONS, point.gaps().getLast()));
    }
    for (SavedTopic topic : topics) {
      if (topic.coverage() != RestorePoint.Coverage.NONE
          && point.transactionalMirrors().contains(topic.name())) {
        losses.add(
            new Loss(
                TRANSACTIONS + ":" + topic.name(),
                "the topic was a mirror, so its last transactions may be committed in only some of"
                    + " their partitions"));
      }
    }
    return losses;
  }

  private List<Loss> of(Partition partition) {
    SavedTopic topic = partition.topic();
    String name = topic.name() + "-" + partition.index();
    List<Loss> losses = new ArrayList<>();
    try {
      if (isChecked(RECORDS + topic.name())) {
        inventory
            .lossOf(topic, partition.index())
            .ifPresent(loss -> losses.add(Loss.ofRecords(topic.name(), loss)));
      }
      LogConfig log = LogConfig.of(topic.inherited());
      if (!isWithoutRetention
          && log.delete()
          && log.retentionMs() >= 0
          && isChecked(RETENTION + topic.name())) {
        OffsetSet expired =
            olderThan(
                topic.partitions().get(partition.index()),
                nowMs + RETENTION_MARGIN_MS - log.retentionMs());
        if (expired.hasAny()) {
          losses.add(
              new Loss(
                  RETENTION + topic.name(),
                  "retention.ms=%d deletes offsets %s of %s at once"
                      .formatted(log.retentionMs(), expired, name)));
        }
      }
    } catch (IOException failure) {
      losses.add(
          Loss.ofRecords(
              topic.name(), name + " cannot be read: " + StoreFailures.describe(failure)));
    }
    return losses;
  }

  private boolean isChecked(String item) {
    return !skipsAccepted || !AcceptedItems.includes(accepted, item);
  }

  /** Returns the offsets of the first chunks that have only records from before a time. */
  private OffsetSet olderThan(TierPointer pointer, long timeMs) throws IOException {
    TierPointer.Seed seed = pointer.seed();
    ObjectId manifest =
        seed != null && seed.manifest() != null ? seed.manifest() : pointer.manifest();
    if (manifest == null) {
      return OffsetSet.EMPTY;
    }
    Bucket bucket = inventory.bucket();
    long start = pointer.startOffset();
    Extent kept =
        bucket
            .manifest(manifest)
            .find(
                bucket::manifest,
                each -> each.endOffset() > start && each.maxTimestampMs() >= timeMs);
    return OffsetSet.of(start, kept == null ? manifest.endOffset() : kept.baseOffset());
  }

  /**
   * Explains why a restore must not start, or returns empty if every loss is accepted.
   *
   * @param object the restore point that has the losses
   * @param topicId the only topic that is restored, or null for the whole cluster
   * @param secret the secret with which an earlier point must be signed, or null
   */
  public Optional<String> rejection(
      List<Loss> losses, ObjectId object, @Nullable Uuid topicId, @Nullable String secret) {
    List<Loss> open =
        losses.stream().filter(loss -> !AcceptedItems.includes(accepted, loss.item())).toList();
    if (open.isEmpty()) {
      return Optional.empty();
    }
    List<String> lines = new ArrayList<>();
    lines.add(
        "the restore point of %s would lose data, so nothing is restored:"
            .formatted(Instant.ofEpochMilli(object.endOffset())));
    open.stream()
        .limit(LISTED_MAX)
        .forEach(loss -> lines.add("  " + loss.item() + "  " + loss.problem()));
    if (open.size() > LISTED_MAX) {
      lines.add("  and %d more".formatted(open.size() - LISTED_MAX));
    }
    if (open.stream().anyMatch(Loss::isFault)) {
      lines.add(adviseEarlier(open, object, topicId, secret));
    }
    if (open.stream().anyMatch(loss -> loss.item().startsWith(RETENTION))) {
      lines.add("To keep the expired records, add --no-retention.");
    }
    lines.add(
        "To accept the loss, add --accept '%s'. A trailing * matches any text."
            .formatted(
                open.stream()
                    .map(Loss::item)
                    .distinct()
                    .limit(LISTED_MAX)
                    .collect(Collectors.joining(","))));
    return Optional.of(String.join("\n", lines));
  }

  private String adviseEarlier(
      List<Loss> losses, ObjectId object, @Nullable Uuid topicId, @Nullable String secret) {
    Set<String> items = losses.stream().map(Loss::item).collect(Collectors.toSet());
    RestoreCheck faults = new RestoreCheck(inventory, List.of(), false, true, nowMs);
    StoredPoints stored = new StoredPoints(inventory.bucket());
    try {
      for (TierState.Point each : stored.list(object.namespace()).reversed()) {
        try {
          if (each.timeMs() < object.endOffset()
              && faults.isComplete(
                  stored.read(each.object(), secret),
                  topicId,
                  topic -> items.contains(RECORDS + topic.name()))) {
            return "To restore the newest complete point instead, add --at "
                + Instant.ofEpochMilli(each.timeMs());
          }
        } catch (DamagedObjectException _) {
          // An earlier point may be intact.
        }
      }
      return "No earlier restore point is complete.";
    } catch (IOException failure) {
      return "The earlier restore points cannot be checked: " + StoreFailures.describe(failure);
    }
  }

  /** Checks the suspects first, because most points share a loss with their successor. */
  private boolean isComplete(
      RestorePoint point, @Nullable Uuid topicId, Predicate<SavedTopic> isSuspect) {
    List<SavedTopic> topics =
        point.topics().stream()
            .filter(each ->
                topicId == null
                    || (each.id().equals(topicId) && each.coverage() != RestorePoint.Coverage.NONE))
            .toList();
    return !topics.isEmpty()
        && (topicId != null || point.gaps().isEmpty())
        && Stream.of(isSuspect, isSuspect.negate())
            .allMatch(part ->
                ofTopics(point, topics.stream().filter(part).toList()).stream()
                    .noneMatch(Loss::isFault));
  }
}
