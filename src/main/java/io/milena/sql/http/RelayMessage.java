package io.milena.sql.http;

import java.util.UUID;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/** A request or response of {@link SqlRelayApi}. */
@SuppressWarnings("ArrayRecordComponent") // Bodies are passed on without copying or comparing.
public sealed interface RelayMessage {

  /**
   * Registers a server, and waits for a client's request. The response is a {@link Request}, {@link
   * Signal#AGAIN} or a {@link Rejection}.
   *
   * @param server identifies the process
   * @param startMs when the process started, in milliseconds since the epoch
   */
  record Poll(UUID server, String service, long startMs) implements RelayMessage {}

  /**
   * An HTTP request whose client the node has authenticated.
   *
   * @param resource the method and the path, such as {@code POST /ksql}
   * @param accept the {@code Accept} header, or an empty string
   * @param isOperator whether the client has the same principal as the server
   */
  record Request(
      UUID id,
      KafkaPrincipal principal,
      boolean isOperator,
      String resource,
      String accept,
      byte[] body)
      implements RelayMessage {}

  /**
   * A part of the response to a {@link Request}, which is acknowledged with a {@link Signal}.
   *
   * @param sequence the number of earlier chunks. A chunk that is sent twice is ignored
   * @param isDelimited whether the body has one JSON value per line, rather than one in total
   */
  record Chunk(
      UUID id, long sequence, short status, boolean isDelimited, boolean isLast, byte[] data)
      implements RelayMessage {

    /** The maximum size of {@link #data}. */
    public static final int BYTES_MAX = 64 * 1024;
  }

  /** Explains why a server may not register. */
  record Rejection(String reason) implements RelayMessage {}

  /** The responses that have no content. */
  enum Signal implements RelayMessage {
    /** The chunk was accepted, and the server may send the next one. */
    ACCEPTED,
    /** The wait has ended without a result, so the server must repeat its request. */
    AGAIN,
    /** The client has disconnected, so the server must stop the query. */
    CANCELLED
  }
}
