package io.milena.network.handler;

import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/**
 * Handles one Kafka API. A handler is shared by all connections and is called on the connection's
 * network thread, so it must not block. A request that has to wait returns a stage that is
 * completed later.
 */
public interface ApiHandler {

  /** Returns the API that this handler serves. */
  ApiKeys api();

  /**
   * Returns the lowest supported version. It is also the lowest advertised version, except for
   * Produce (KAFKA-18659).
   */
  short minVersion();

  /** Returns the highest supported and advertised version, inclusive. */
  short maxVersion();

  /**
   * Handles one request.
   *
   * <p>The request's byte buffers are views of a network buffer that is released when the returned
   * stage completes. A handler that needs the bytes for longer must copy them, and a response must
   * never reference them.
   *
   * @param context the caller, the request version and the connection's timer
   * @param request the decoded request body, in a version from {@link #minVersion()} to {@link
   *     #maxVersion()}
   * @return the response body, which is serialized in the version of the request. A {@code null}
   *     result means that the request has no response (Produce with acks=0). A failed stage closes
   *     the connection, unless the failure is an {@link
   *     org.apache.kafka.common.errors.ApiException}, which is converted to the API's error
   *     response.
   */
  CompletionStage<? extends ApiMessage> handle(RequestContext context, ApiMessage request);

  /**
   * Returns the version 0 response to a request with an unsupported version, or null to close the
   * connection. Only ApiVersions has such a response, which clients use to discover the supported
   * versions (KIP-511).
   */
  default @Nullable ApiMessage unsupportedVersionResponse() {
    return null;
  }
}
