package io.milena.broker.coordinator.actor;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;

/**
 * Holds requests that arrive after the metadata has made this node the partition's leader but
 * before the partition is loaded. A rejected client would wait for its retry backoff, so the
 * requests wait for the partition instead, for at most {@link #HELD_MAX_TIME}. An instance is
 * confined to one actor.
 */
final class EarlyRequests {

  /**
   * The maximum time for which a request is held. An empty partition loads in milliseconds; the
   * clients of a large one have to retry.
   */
  static final Duration HELD_MAX_TIME = Duration.ofSeconds(1);

  private static final int HELD_MAX = 10_000;

  private List<StateMachineActor.Serve<?>> held = new ArrayList<>();

  /** Holds a request, or rejects it immediately if 10,000 are already held. */
  void hold(StateMachineActor.Serve<?> serve) {
    if (held.size() < HELD_MAX) {
      held.add(serve);
    } else {
      serve.reject(Errors.COORDINATOR_LOAD_IN_PROGRESS);
    }
  }

  /** Releases all requests in arrival order. */
  void release(Consumer<StateMachineActor.Serve<?>> to) {
    List<StateMachineActor.Serve<?>> released = held;
    held = new ArrayList<>();
    released.forEach(to);
  }

  void reject(Errors error) {
    release(serve -> serve.reject(error));
  }
}
