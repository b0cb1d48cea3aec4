package io.milena.tier.backup;

import io.milena.cli.Table;
import io.milena.common.notation.SettingText;
import io.milena.metadata.image.tier.ObjectId;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.metadata.image.tier.TierState;
import io.milena.tier.format.Bucket;
import io.milena.tier.format.RestorePoint;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The restore point that an operator has selected.
 *
 * @param hasUsers whether the users' credentials can be restored
 */
public record RestorePlan(ObjectId object, RestorePoint point, boolean hasUsers) {
  /**
   * Reads the newest restore point up to a time. This does not modify the bucket.
   *
   * @param namespace the cluster to restore, which may be omitted if only one has such a point
   * @throws IOException if there is none, if the choice is ambiguous, or if the secret is wrong
   */
  public static RestorePlan select(
      Bucket bucket, String url, OptionalLong namespace, long atMs, @Nullable String secret)
      throws IOException {
    List<TierState.Point> candidates = new ArrayList<>();
    List<String> ranges = new ArrayList<>();
    for (long each : namespace.isPresent() ? List.of(namespace.getAsLong()) : bucket.namespaces()) {
      bucket.requireSupported(each);
      List<TierState.Point> points = bucket.points(each);
      points.reversed().stream()
          .filter(point -> point.timeMs() <= atMs)
          .findFirst()
          .ifPresent(candidates::add);
      if (!points.isEmpty()) {
        ranges.add(
            "%n  %s/%s has restore points from %s to %s"
                .formatted(
                    url,
                    Bucket.directory(each),
                    time(points.getFirst().timeMs()),
                    time(points.getLast().timeMs())));
      }
    }
    if (ranges.isEmpty()) {
      throw new IOException(
          "it has no restore point. Specify the value of milena.tier of the original cluster");
    }
    if (candidates.size() != 1) {
      throw new IOException(
          (candidates.isEmpty()
                  ? "no restore point is that old. Specify a later time:"
                  : "several clusters have written to it. Specify the URL of one:")
              + String.join("", ranges));
    }
    RestorePoint point = bucket.read(candidates.getFirst().object(), RestorePoint::read);
    return new RestorePlan(
        candidates.getFirst().object(), point, !SavedSettings.users(point, secret).isEmpty());
  }

  /** Returns the names of the topics that lack objects. This lists the bucket. */
  public Set<String> incompleteTopics(Bucket bucket) throws IOException {
    Inventory inventory = new Inventory(bucket);
    Set<String> names = new TreeSet<>();
    for (RestorePoint.SavedTopic topic : point.topics()) {
      for (TierPointer pointer : topic.partitions()) {
        if (!inventory.isComplete(pointer)) {
          names.add(topic.name());
        }
      }
    }
    return names;
  }

  /** Describes what a restore on a number of nodes creates, given the {@link #incompleteTopics}. */
  public List<String> describe(int nodes, Set<String> incomplete) {
    Table table = new Table("TOPIC", "PARTITIONS", "REPLICAS", "SIZE", "COMPLETE UP TO");
    for (RestorePoint.SavedTopic topic : point.topics()) {
      table.row(
          topic.name(),
          topic.partitions().size(),
          Math.min(nodes, topic.replicationFactor()),
          SettingText.size(topic.partitions().stream().mapToLong(TierPointer::sizeBytes).sum()),
          incomplete.contains(topic.name())
              ? "incomplete: objects are missing"
              : completeness(point, topic));
    }
    List<String> lines = new ArrayList<>();
    lines.add(
        "Restore point %s of cluster %s (%s)"
            .formatted(
                time(point.timeMs()), point.clusterId(), Bucket.directory(object.namespace())));
    lines.addAll(table.lines());
    lines.add(
        "Settings, ACLs and quotas are restored"
            + (hasUsers ? ", and %d user(s).".formatted(point.userCount()) : "."));

    return lines;
  }

  /**
   * Returns a sentence for each thing that the restore does not bring back.
   *
   * @param copiesAllTopics the new cluster's {@code milena.tier.all-topics}
   */
  public List<String> omissions(boolean copiesAllTopics) {
    List<String> omissions = new ArrayList<>();
    if (point.copiesAllTopics() && !copiesAllTopics) {
      omissions.add(
          "The original cluster backed up all topics, but this one will not back up new ones. Set"
              + " milena.tier.all-topics=true.");
    }
    long incomplete =
        point.topics().stream()
            .filter(topic -> topic.coverage() != RestorePoint.Coverage.ALL)
            .count();
    if (incomplete > 0) {
      omissions.add("%d topic(s) lack records that were never uploaded.".formatted(incomplete));
    }
    if (!hasUsers && point.userCount() > 0) {
      omissions.add(
          "The passwords of %d user(s) are not restored, because %s."
              .formatted(
                  point.userCount(),
                  point.encryptedUsers().isEmpty()
                      ? "the original cluster had no milena.tier.secret"
                      : "milena.tier.secret is not set"));
    }
    return omissions;
  }

  /** States up to when the records of a topic are complete. */
  static String completeness(RestorePoint point, RestorePoint.SavedTopic topic) {
    return switch (topic.coverage()) {
      case ALL -> time(point.timeMs());
      case UNTIL_COPY_DISABLED -> "its last upload before remote.log.copy.disable was set";
      case NONE -> "empty: it was not backed up";
    };
  }

  private static String time(long epochMs) {
    return Instant.ofEpochMilli(epochMs).toString();
  }
}
