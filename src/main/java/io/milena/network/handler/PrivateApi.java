package io.milena.network.handler;

import java.nio.ByteBuffer;
import java.util.concurrent.CompletionStage;

/**
 * Handles one of Milena's inter-node APIs, which are served on the Kafka listeners. Their API keys
 * are far above Kafka's, and their frames bypass Kafka's codec:
 *
 * <pre>
 * request   int32 size | int16 key | int16 version | int32 correlation id | body
 * response  int32 size | int32 correlation id | body
 * </pre>
 *
 * <p>An API that is not on the data path extends {@code RpcHandler}. {@code PrivateApiKeys} lists
 * the keys, and {@code ServedVersions} defines the response to an unsupported version. The size
 * excludes the size field, and integers are big-endian. A connection handles these requests one at
 * a time, in order with its other requests; one-way requests do not wait. A handler is shared by
 * all connections and is called on the connection's network thread, so it must not block.
 */
public interface PrivateApi {

  /** The size of the API key, version and correlation ID of a request. */
  int HEADER_BYTES = 2 + 2 + 4;

  /** The lowest inter-node API key. */
  short KEY_MIN = 0x4D00;

  /** The highest inter-node API key, inclusive. */
  short KEY_MAX = 0x4DFF;

  /** Authenticates a connection as coming from a node. The network layer handles it itself. */
  short NODE_PROOF = 0x4D0A;

  /**
   * Requests admission to a secured cluster. The request carries a join token, so it is the only
   * one that a SASL listener passes to a handler before authentication.
   */
  short JOIN = 0x4D0B;

  /** Returns whether an API key is in the inter-node range. */
  static boolean isPrivate(short key) {
    return key >= KEY_MIN && key <= KEY_MAX;
  }

  /** Returns the API key that this handler serves, from {@link #KEY_MIN} to {@link #KEY_MAX}. */
  short key();

  /** Returns the API's name for log messages. */
  String name();

  /** Returns the lowest supported version. */
  short minVersion();

  /** Returns the highest supported version, inclusive. */
  short maxVersion();

  /** The kinds of callers that an API can be open to. */
  enum AccessLevel {
    /** Nodes of the cluster only. */
    NODE,
    /** Nodes, and clients with the DESCRIBE permission on the cluster. */
    CLIENT,
    /**
     * Any client that has authenticated, if the listener requires it. The handler checks
     * permissions itself using its context, which is a {@link Caller}.
     */
    USER,
    /**
     * Any client that has access to the listener, because a joining node does not have the cluster
     * secret yet.
     */
    JOINING_NODE,
    /** Any client, even before authentication. The request carries its own credentials. */
    UNAUTHENTICATED
  }

  /** Returns which callers may use this API. */
  default AccessLevel accessLevel() {
    return AccessLevel.NODE;
  }

  /**
   * Returns whether requests have no response. A one-way request is handled immediately, even while
   * another request is pending, and the result of {@link #handle} is ignored.
   */
  default boolean isOneWay() {
    return false;
  }

  /** Returns whether the metrics count these requests as the fetches of followers. */
  default boolean isFollowerFetch() {
    return false;
  }

  /**
   * Returns whether requests are handled while the node is still starting. Requests of other APIs
   * wait until startup is complete.
   */
  default boolean isServedAtStart() {
    return false;
  }

  /**
   * Handles one request.
   *
   * @param version the request version, from {@link #minVersion()} to {@link #maxVersion()}
   * @param body the request bytes from position to limit, both of which the handler may change. It
   *     is a view of a network buffer and is valid only during this call.
   * @return the response. A failed stage closes the connection.
   * @throws MalformedFrameException if the body is not a valid request of this API; the connection
   *     is closed and one line is logged
   */
  CompletionStage<? extends PrivateResponse> handle(
      ConnectionContext context, short version, ByteBuffer body) throws MalformedFrameException;
}
