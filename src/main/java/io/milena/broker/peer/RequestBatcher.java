package io.milena.broker.peer;

import io.milena.common.threads.Stripes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;

/**
 * Keeps at most one request in flight per destination, and batches the items that arrive meanwhile
 * into the next request. This class is thread-safe.
 *
 * @param <T> the destination type
 * @param <Q> an item of a request, which carries its own completion
 */
public final class RequestBatcher<T, Q> {

  private final BiFunction<T, List<Q>, CompletionStage<?>> send;

  /** The queued items of each destination that has a request in flight. */
  private final Stripes<Map<T, List<Q>>> stripes = new Stripes<>(HashMap::new);

  /**
   * Creates a batcher.
   *
   * @param send sends all items in one request. When its stage completes, successfully or not, the
   *     next request may be sent.
   */
  public RequestBatcher(BiFunction<T, List<Q>, CompletionStage<?>> send) {
    this.send = send;
  }

  /** Sends an item immediately, or as soon as the destination's in-flight request completes. */
  public void send(T destination, Q request) {
    Map<T, List<Q>> waiting = stripes.of(destination);
    synchronized (waiting) {
      List<Q> gathered = waiting.get(destination);
      if (gathered != null) {
        gathered.add(request);
        return;
      }
      waiting.put(destination, new ArrayList<>());
    }
    send(destination, List.of(request));
  }

  private void send(T destination, List<Q> questions) {
    send.apply(destination, questions)
        .whenComplete((_, _) -> {
          Map<T, List<Q>> waiting = stripes.of(destination);
          List<Q> next;
          synchronized (waiting) {
            next = waiting.remove(destination);
            if (next == null || next.isEmpty()) {
              return;
            }
            waiting.put(destination, new ArrayList<>());
          }
          send(destination, next);
        });
  }
}
