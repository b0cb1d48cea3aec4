package io.milena.link.control;

import io.milena.link.AgeTracker;
import io.milena.link.LinkAges;
import io.milena.link.LinkedTopic;
import io.milena.link.client.LocalBrokers;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.KafkaException;

/**
 * The ages of one link on this node. The controller of the links measures them, and the other nodes
 * follow it. The ages therefore keep growing while the controller hangs, and its successor
 * continues with them. This class is thread-safe.
 */
public final class LinkAgeMonitor {

  final AgeTracker records;
  final AgeTracker offsets;
  private final LocalBrokers local;
  private final String link;

  /** Whether the times come from a measurement, rather than from the start of the link. */
  private volatile boolean isInformed;

  /**
   * Creates a monitor.
   *
   * @param isNew whether the link has just been created. Otherwise this node has started, and
   *     assumes that nothing has been copied since the oldest mirror was created.
   */
  public LinkAgeMonitor(LocalBrokers local, String link, boolean isNew) {
    this.local = local;
    this.link = link;
    long sinceMs =
        isNew
            ? local.nowMs()
            : LinkedTopic.of(local.image(), link).stream()
                .mapToLong(topic -> topic.mirror().sinceMs())
                .min()
                .orElse(AgeTracker.NEVER);
    records = new AgeTracker(sinceMs);
    offsets = new AgeTracker(sinceMs);
    isInformed = isNew;
  }

  /** Returns the ages without blocking. */
  public LinkAges ages() {
    return new LinkAges(records.at(local.nowMs()), offsets.at(local.nowMs()));
  }

  /** Takes over the ages of the controller. */
  void follow(int controller) {
    try {
      Optional.ofNullable(query(controller).get(link)).ifPresent(this::adopt);
    } catch (KafkaException unavailable) {
      onFailure(
          "node %d, which controls the links, does not respond".formatted(controller),
          "Run `bin/milena cluster`, which names unreachable nodes.");
    }
  }

  /** Prepares the measurements of this node. After a restart, another node knows the ages. */
  void lead() {
    List<Integer> others = isInformed ? List.of() : local.ids();
    for (int id : others) {
      try {
        LinkAges ages = id == local.node().nodeId() ? null : query(id).get(link);
        if (ages != null) {
          adopt(ages);
          break;
        }
      } catch (KafkaException _) {
        // The next node may respond. The assumed ages are never too low.
      }
    }
    isInformed = true;
  }

  void onFailure(String cause, String remedy) {
    records.onFailure(cause, remedy);
    offsets.onFailure(cause, remedy);
  }

  private Map<String, LinkAges> query(int nodeId) {
    var request = new LinkReplicasApi.Request(List.of(), false);
    return local
        .await(
            local
                .node()
                .peers()
                .call(nodeId, LinkReplicasApi.RPC, request, ReplicaReports.TIMEOUT)
                .exceptionally(failure -> {
                  throw new KafkaException(failure);
                }))
        .ages();
  }

  private void adopt(LinkAges ages) {
    records.adopt(ages.records(), local.nowMs());
    offsets.adopt(ages.offsets(), local.nowMs());
    isInformed = true;
  }
}
