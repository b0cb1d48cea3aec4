package io.milena.broker.group.heartbeat;

import io.milena.broker.group.ProtocolRequest;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.jspecify.annotations.Nullable;

/**
 * A request with which a member joins, stays in or leaves its group.
 *
 * @param <R> the type of the response
 */
public interface HeartbeatRequest<R extends Message> extends ProtocolRequest<R> {

  /** Returns an error response with an explanation for the client. */
  R errorResponse(Errors error, @Nullable String message);

  @Override
  default R errorResponse(Errors error) {
    return errorResponse(error, null);
  }

  /**
   * Clients treat GROUP_ID_NOT_FOUND as fatal. A member whose group has since been deleted or
   * converted receives UNKNOWN_MEMBER_ID instead, so that it rejoins.
   */
  @Override
  default R notFound(String message) {
    return errorResponse(
        createsGroup() ? Errors.GROUP_ID_NOT_FOUND : Errors.UNKNOWN_MEMBER_ID, message);
  }
}
