package io.milena.metadata.placement;

import io.milena.metadata.command.TopicPartitions;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * Lets the decision of one command move a leadership away from a working leader only after that
 * leader has been drained, which means that its successor has every record that it has
 * acknowledged. The gate collects the handovers that it has held back, so that the quorum leader
 * can drain them and then decide again. This class is not thread-safe.
 */
public final class HandoverGate {

  /** A set can change while it is drained, which requires another round. */
  private static final int ROUNDS_MAX = 3;

  private final boolean isOpen;
  private final Set<Handover> drained = new HashSet<>();
  private final Set<Handover> late = new HashSet<>();
  private final List<Handover> awaited = new ArrayList<>();
  private final List<Handover> deferred = new ArrayList<>();
  private int rounds;

  /** The latest topics in which {@link #drained} is known to cover every partition of its sets. */
  private Map<Uuid, TopicImage> coveredTopics = Map.of();

  private HandoverGate(boolean isOpen) {
    this.isOpen = isOpen;
  }

  /** Returns a gate for a command that has not been decided before. */
  public static HandoverGate closed() {
    return new HandoverGate(false);
  }

  /** Returns a gate that allows everything, for a preview of a decision. */
  public static HandoverGate open() {
    return new HandoverGate(true);
  }

  /**
   * Returns whether a handover that the command requests may proceed. Unless its drain has already
   * failed, the decision must otherwise be discarded; see {@link #takeAwaited}.
   *
   * @param partitions the affected partitions, or an empty list for the whole set
   */
  public boolean allows(
      MetadataImage image, ReplicaSetImage set, int successor, List<TopicPartitions> partitions) {
    Handover handover =
        new Handover(set.id(), set.leaderEpoch(), set.leader(), successor, partitions);
    boolean isAllowed = isAllowed(image, set, handover);
    if (!isAllowed && !late.contains(handover) && rounds < ROUNDS_MAX) {
      awaited.add(handover);
    }
    return isAllowed;
  }

  /**
   * Returns the first successor to which a whole set may be handed over. A candidate is drained
   * only after the drains of those before it have failed.
   */
  public OptionalInt firstAllowed(
      MetadataImage image, ReplicaSetImage set, List<Integer> candidates) {
    int awaitedBefore = awaited.size();
    for (int candidate : candidates) {
      if (allows(image, set, candidate, List.of())) {
        return OptionalInt.of(candidate);
      }
      if (awaited.size() > awaitedBefore) {
        break;
      }
    }
    return OptionalInt.empty();
  }

  /**
   * Returns whether a handover that the command has merely made possible may proceed. The command
   * never waits for it; see {@link #takeDeferred}.
   */
  public boolean allowsFollowUp(MetadataImage image, ReplicaSetImage set, int successor) {
    Handover handover =
        new Handover(set.id(), set.leaderEpoch(), set.leader(), successor, List.of());
    boolean isAllowed = isAllowed(image, set, handover);
    if (!isAllowed && deferred.stream().noneMatch(other -> other.setId() == set.id())) {
      deferred.add(handover);
    }
    return isAllowed;
  }

  private boolean isAllowed(MetadataImage image, ReplicaSetImage set, Handover handover) {
    if (handover.partitions().isEmpty()) {
      forgetDrainsOfGrownSets(image);
    }
    return isOpen
        || set.leader() == ReplicaSetImage.NO_LEADER
        || set.leader() == handover.successor()
        || image.isEmpty(set)
        || drained.contains(handover);
  }

  /**
   * A drain pauses only the partitions that its set had when it started. A merge or a new topic can
   * add others without changing the set's leader epoch.
   */
  @SuppressWarnings("ReferenceEquality") // Images share their unchanged parts.
  private void forgetDrainsOfGrownSets(MetadataImage image) {
    Map<Uuid, TopicImage> topics = image.topicsById();
    if (!drained.isEmpty() && topics != coveredTopics) {
      Set<Integer> grown = new HashSet<>();
      for (TopicImage topic : topics.values()) {
        TopicImage before = coveredTopics.get(topic.id());
        if (topic != before) {
          topic.partitions().stream()
              .filter(partition -> hasJoinedItsSet(partition, before))
              .forEach(partition -> grown.add(partition.replicaSetId()));
        }
      }
      drained.removeIf(
          handover -> handover.partitions().isEmpty() && grown.contains(handover.setId()));
    }
    coveredTopics = topics;
  }

  private static boolean hasJoinedItsSet(PartitionImage partition, @Nullable TopicImage before) {
    return before == null
        || !before.has(partition.partition())
        || before.partitions().get(partition.partition()).replicaSetId()
            != partition.replicaSetId();
  }

  /** Removes and returns the handovers to drain before the command is decided again. */
  public List<Handover> takeAwaited() {
    return take(awaited);
  }

  /**
   * Removes and returns the handovers to drain after the decision. {@link
   * io.milena.metadata.command.MetadataCommand.CompleteHandovers} then carries them out.
   */
  public List<Handover> takeDeferred() {
    return take(deferred);
  }

  private static List<Handover> take(List<Handover> handovers) {
    List<Handover> taken = List.copyOf(handovers);
    handovers.clear();
    return taken;
  }

  /**
   * Records which of the requested drains have succeeded.
   *
   * @param image the image from which the drains took the partitions of their sets
   */
  public void onDrained(MetadataImage image, List<Handover> requested, Set<Handover> succeeded) {
    forgetDrainsOfGrownSets(image);
    rounds++;
    requested.forEach(handover -> (succeeded.contains(handover) ? drained : late).add(handover));
  }
}
