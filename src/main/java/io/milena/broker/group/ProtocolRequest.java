package io.milena.broker.group;

import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;

/**
 * A request that belongs to one type of group, and that its {@link GroupProtocol} handles.
 *
 * @param <R> the type of the response
 */
public non-sealed interface ProtocolRequest<R extends Message> extends GroupRequest<R> {

  /** Returns the type of group that this request is meant for. */
  GroupType type();

  /** Returns whether this request creates the group, or converts a group of another type. */
  default boolean createsGroup() {
    return false;
  }

  /**
   * Returns the response for a group that does not exist or has another type.
   *
   * @param message the explanation, for responses that can carry one
   */
  default R notFound(String message) {
    return errorResponse(Errors.GROUP_ID_NOT_FOUND);
  }
}
