package io.milena.metadata.balance;

import io.milena.metadata.image.MetadataImage;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Tracks for how long nodes have been down and moves have made no progress. Times are milliseconds
 * on a monotonic clock, and start when this process first observes a condition. This class is
 * thread-safe.
 */
public final class BalanceObserver {

  static final long STALLED_MS = 120_000;

  private record Progress(long bytesLeft, long sinceMs) {}

  private final Map<Integer, Long> downSinceMs = new HashMap<>();
  private final Map<Integer, Progress> progress = new HashMap<>();

  /**
   * Returns how long each node that is registered or has replicas, but is not live, has been down.
   */
  public synchronized Map<Integer, Long> downMs(MetadataImage image, long nowMs) {
    Set<Integer> down = new HashSet<>(image.nodes().keySet());
    image.replicaSets().values().stream()
        .filter(set -> !image.isEmpty(set))
        .forEach(set -> down.addAll(set.replicas()));
    down.removeIf(image::canLead);
    downSinceMs.keySet().retainAll(down);
    Map<Integer, Long> downMs = new HashMap<>();
    down.forEach(node -> downMs.put(node, nowMs - downSinceMs.computeIfAbsent(node, _ -> nowMs)));
    return downMs;
  }

  /**
   * Returns a warning if the remaining bytes of a move have stopped decreasing.
   *
   * @param bytesLeftBySet the bytes that remain to be copied in each set that is moving
   */
  public synchronized Optional<String> stall(Map<Integer, Long> bytesLeftBySet, long nowMs) {
    progress.keySet().retainAll(bytesLeftBySet.keySet());
    bytesLeftBySet.forEach((set, bytesLeft) ->
        progress.merge(
            set,
            new Progress(bytesLeft, nowMs),
            (before, now) -> now.bytesLeft < before.bytesLeft ? now : before));
    return progress.values().stream().anyMatch(each -> nowMs - each.sinceMs >= STALLED_MS)
        ? Optional.of(
            "A move has made no progress for two minutes. If its partitions receive records faster"
                + " than the throttle allows, raise "
                + BalancePolicy.THROTTLE)
        : Optional.empty();
  }
}
