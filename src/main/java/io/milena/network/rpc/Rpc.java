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
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.utils.Utils;

/**
 * The declaration of an inter-node API, and its blocking client. It is a constant in the API's
 * {@link RpcHandler}.
 *
 * <p>A request is a body in {@link Cbor}, or has no bytes if it is {@link Empty}. A response is an
 * int16 error code, followed by the body or else by the error's message in UTF-8.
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
    Class<Q> request,
    Class<R> response) {

  /** Releases up to 0.3.0 used the lower versions, with other encodings. */
  private static final short FIRST_VERSION = 3;

  /** Declares the first version of an API, whose bodies are records or sealed interfaces. */
  public static <Q, R> Rpc<Q, R> of(
      short key, String name, AccessLevel accessLevel, Class<Q> request, Class<R> response) {
    return new Rpc<>(key, name, FIRST_VERSION, accessLevel, request, response);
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
    return query(client, new InetSocketAddress(endpoint.host(), endpoint.port()), body, timeoutMs);
  }

  /**
   * Sends a request on a new connection, for a caller that handles all failures alike.
   *
   * @throws IOException if the node does not respond, or rejects the request
   */
  public R query(PrivateClient client, InetSocketAddress node, Q body, int timeoutMs)
      throws IOException {
    try {
      return call(client, node, body, timeoutMs);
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
    return ByteBuffer.wrap(body instanceof Empty ? new byte[0] : Cbor.encode(request, body));
  }

  Q decodeRequest(ByteBuffer body) throws IOException {
    if (request == Empty.class) {
      return request.cast(Empty.BODY);
    }
    return accessLevel == AccessLevel.NODE
        ? Cbor.decode(request, body)
        : Cbor.decodeUntrusted(request, body);
  }

  public byte[] encodeResponse(R body) {
    return withCode(Errors.NONE, Cbor.encode(response, body));
  }

  static byte[] encodeError(ApiError error) {
    return withCode(error.error(), Utils.utf8(error.messageWithFallback()));
  }

  private static byte[] withCode(Errors error, byte[] rest) {
    return ByteBuffer.allocate(Short.BYTES + rest.length).putShort(error.code()).put(rest).array();
  }

  /**
   * Decodes a response. The result does not refer to the buffer.
   *
   * @throws IOException if it is malformed
   * @throws ApiException if it reports an error
   */
  public R decodeResponse(ByteBuffer body) throws IOException {
    try {
      if (body.remaining() < Short.BYTES) {
        throw new IOException("it has no error code");
      }
      Errors error = Errors.forCode(body.getShort());
      if (error != Errors.NONE) {
        throw error.exception(Utils.utf8(body));
      }
      return Cbor.decode(response, body);
    } catch (IOException malformed) {
      throw new IOException(
          "the " + name + " response is malformed: " + malformed.getMessage(), malformed);
    }
  }
}
