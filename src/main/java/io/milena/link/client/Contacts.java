package io.milena.link.client;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.apache.kafka.common.Node;

/** Chooses the broker of the source from which to request metadata. */
final class Contacts {
  /** A broker that cannot reach its controller still responds, with outdated metadata. */
  static final long TURN_MS = 30_000;

  private final List<Node> brokers = new ArrayList<>();
  private long turnEndMs = Long.MIN_VALUE;

  /** Adds a broker, or replaces its address. */
  void add(Node broker) {
    if (!brokers.contains(broker)) {
      brokers.removeIf(each -> each.id() == broker.id());
      brokers.add(broker);
    }
  }

  int size() {
    return brokers.size();
  }

  Node current() {
    return brokers.getFirst();
  }

  /** Continues with the next broker, whether or not it is known to be live. */
  void skip() {
    Collections.rotate(brokers, -1);
    turnEndMs = Long.MIN_VALUE;
  }

  /**
   * Continues with the next live broker if the current one has had its turn.
   *
   * @param live the IDs of the brokers in the response, of which at least one must have been added
   * @param nowMs the monotonic time
   */
  void onResponse(List<Integer> live, long nowMs) {
    if (turnEndMs == Long.MIN_VALUE) {
      turnEndMs = nowMs + TURN_MS;
    } else if (nowMs >= turnEndMs) {
      do {
        skip();
      } while (!live.contains(current().id()));
    }
  }
}
