package io.milena.broker.coordinator;

import org.apache.kafka.common.protocol.Errors;

/**
 * A request for one coordinated entity.
 *
 * @param <A> the type of the response, or of the part of the response that concerns this entity
 */
public interface CoordinatorRequest<A> {

  /** Returns the key of the target entity, such as a group ID or a transactional ID. */
  String key();

  /** Returns a response that contains only the given error. */
  A errorResponse(Errors error);

  /**
   * Returns whether this request is rejected while too many appends are in flight. This applies to
   * requests that clients can send in any number without waiting for responses.
   */
  default boolean isRejectedWhenBusy() {
    return false;
  }
}
