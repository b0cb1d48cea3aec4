package io.milena.network.rpc;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.network.handler.PrivateApi.AccessLevel;
import io.milena.network.peer.BlockingPeerConnection;
import io.milena.network.peer.PrivateClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;

/**
 * The declaration of an inter-node API, and its blocking client. It is a constant in the API's
 * {@link RpcHandler}.
 *
 * @param key one of {@link io.milena.network.handler.PrivateApiKeys}
 * @param name the name for log messages and metrics
 * @param version the only supported version
 * @param <Q> the request
 * @param <R> the response
 */
public record Rpc<Q, R>(
    short key,
    String name,
    short version,
    AccessLevel accessLevel,
    BodyCodec<Q> request,
    BodyCodec<R> response) {

  /**
   * Declares an API whose bodies are records in JSON. A failure of the handler reaches the caller
   * as an {@link ApiException}, in the fields {@code error} and {@code message}, so the response
   * must not have components with these names.
   */
  public static <Q extends Record, R extends Record> Rpc<Q, R> json(
      short key, String name, AccessLevel accessLevel, Class<Q> request, Class<R> response) {
    JsonCodec.ErrorFields errors =
        new JsonCodec.ErrorFields("error", "message", Errors.UNKNOWN_SERVER_ERROR);
    return of(
        key, name, accessLevel, new JsonCodec<>(request, null), new JsonCodec<>(response, errors));
  }

  /** Declares an API of release 0.2.0 whose bodies have the {@link BinaryCodec#fixed} layout. */
  public static <Q, R> Rpc<Q, R> fixed(
      short key, String name, AccessLevel accessLevel, Class<Q> request, Class<R> response) {
    return of(key, name, accessLevel, BinaryCodec.fixed(request), BinaryCodec.fixed(response));
  }

  /** Declares an API of release 0.2.0 whose bodies have the {@link BinaryCodec#compact} layout. */
  public static <Q, R> Rpc<Q, R> compact(
      short key, String name, AccessLevel accessLevel, Class<Q> request, Class<R> response) {
    return of(key, name, accessLevel, BinaryCodec.compact(request), BinaryCodec.compact(response));
  }

  /** Declares version 0 of an API. */
  public static <Q, R> Rpc<Q, R> of(
      short key,
      String name,
      AccessLevel accessLevel,
      BodyCodec<Q> request,
      BodyCodec<R> response) {
    return new Rpc<>(key, name, (short) 0, accessLevel, request, response);
  }

  /**
   * Returns a copy of a JSON API that reports errors in the fields that release 0.2.0 uses for it.
   *
   * @param implied the error of a response that has a message but no code
   */
  public Rpc<Q, R> withErrorFields(String code, String message, Errors implied) {
    JsonCodec.ErrorFields errors = new JsonCodec.ErrorFields(code, message, implied);
    Class<R> type = ((JsonCodec<R>) response).type();
    return new Rpc<>(key, name, version, accessLevel, request, new JsonCodec<>(type, errors));
  }

  /**
   * Sends a request on a new connection, and waits for the response.
   *
   * @param node the resolved address of one of the node's Kafka listeners
   * @param timeoutMs the positive timeout for the entire call
   * @throws IOException as for {@link PrivateClient#call}, or if the response is malformed
   * @throws ApiException if the node rejects the request
   */
  public R call(PrivateClient client, InetSocketAddress node, Q body, int timeoutMs)
      throws IOException {
    return decodeResponse(client.call(node, key, version, encodeRequest(body), timeoutMs));
  }

  /**
   * Sends a request to a node of this cluster on a new connection, and waits for the response.
   *
   * @throws IOException if the node is fenced, does not respond, or rejects the request
   */
  public R call(PrivateClient client, MetadataImage image, int nodeId, Q body, int timeoutMs)
      throws IOException {
    NodeImage node = image.nodes().get(nodeId);
    if (node == null || node.fenced()) {
      throw new IOException("node " + nodeId + " is not running");
    }
    NodeImage.Endpoint endpoint = node.endpointForNodes();
    try {
      return call(client, new InetSocketAddress(endpoint.host(), endpoint.port()), body, timeoutMs);
    } catch (ApiException rejected) {
      throw new IOException(rejected.getMessage(), rejected);
    }
  }

  /**
   * Sends a request on an open connection, and returns the response for {@link #decodeResponse}.
   */
  public ByteBuffer send(BlockingPeerConnection connection, Q body, int timeoutMs)
      throws IOException {
    return connection.call(
        key, version, encodeRequest(body), BlockingPeerConnection.deadlineIn(timeoutMs));
  }

  public ByteBuffer encodeRequest(Q body) {
    return ByteBuffer.wrap(request.encode(body));
  }

  /** Decodes a response, and fails like {@link BodyCodec#decode}. */
  public R decodeResponse(ByteBuffer body) throws IOException {
    try {
      return response.decode(body);
    } catch (IOException malformed) {
      throw new IOException(
          "the " + name + " response is malformed: " + malformed.getMessage(), malformed);
    }
  }
}
