package io.milena.network.peer;

import io.milena.common.Principals;
import io.milena.network.handler.Caller;
import io.milena.network.handler.MalformedFrameException;
import io.milena.security.Authorizer;
import io.milena.security.ClusterSecret;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;

/**
 * The one-way inter-node request that authenticates a connection as coming from a node. The node
 * acts either for itself or on behalf of one of its clients, whose permissions then apply. The
 * identity applies to all following requests. Version 0 has this format:
 *
 * <pre>
 * proof             32 bytes, see {@link ClusterSecret#proof}
 * principal         int16 length | UTF-8: TYPE:NAME; length 0 if the node acts for itself
 * client address    int8 length | 4 or 16 bytes
 * custom principal  the remaining bytes, if any: see {@link Authorizer#serialize}
 * </pre>
 *
 * @param client the client on whose behalf the node acts, or null for the node itself
 */
public record NodeAuthentication(@Nullable Client client) {

  static final short VERSION = 0;

  /** A client whose requests a node forwards. */
  @SuppressWarnings("ArrayRecordComponent") // passed on, never compared
  public record Client(KafkaPrincipal principal, InetAddress address, byte[] serialized) {}

  /** Returns the request for a client, or for the node itself if the caller is null. */
  static NodeAuthentication of(@Nullable Caller caller) {
    return new NodeAuthentication(
        caller == null
            ? null
            : new Client(
                caller.principal(),
                caller.clientAddress().getAddress(),
                caller.authorizer().serialize(caller.principal())));
  }

  /** Returns the request body. */
  public ByteBuffer encode(ClusterSecret secret) {
    byte[] name =
        client == null
            ? new byte[0]
            : Principals.base(client.principal).toString().getBytes(StandardCharsets.UTF_8);
    byte[] address = client == null ? new byte[0] : client.address.getAddress();
    byte[] custom = client == null ? new byte[0] : client.serialized;
    int bodyBytes =
        ClusterSecret.PROOF_BYTES
            + Short.BYTES
            + name.length
            + Byte.BYTES
            + address.length
            + custom.length;
    return ByteBuffer.allocate(bodyBytes)
        .put(secret.proof())
        .putShort((short) name.length)
        .put(name)
        .put((byte) address.length)
        .put(address)
        .put(custom)
        .flip();
  }

  /**
   * Decodes and verifies a request body.
   *
   * @throws MalformedFrameException if it is malformed or the proof does not match the secret
   */
  public static NodeAuthentication read(short version, ByteBuffer body, ClusterSecret secret)
      throws MalformedFrameException {
    if (version != VERSION || !secret.isProvedBy(body)) {
      throw new MalformedFrameException(
          "the peer claims to be a node of this cluster, but does not know the cluster's secret. Is"
              + " it a node of another cluster with outdated addresses?");
    }
    try {
      byte[] name = new byte[body.getShort()];
      body.get(name);
      byte[] address = new byte[body.get()];
      body.get(address);
      if (name.length == 0) {
        return new NodeAuthentication(null);
      }
      byte[] custom = new byte[body.remaining()];
      body.get(custom);
      String principal = new String(name, StandardCharsets.UTF_8);
      int colon = principal.indexOf(':');
      return new NodeAuthentication(
          new Client(
              new KafkaPrincipal(principal.substring(0, colon), principal.substring(colon + 1)),
              InetAddress.getByAddress(address),
              custom));
    } catch (BufferUnderflowException
        | NegativeArraySizeException
        | IndexOutOfBoundsException
        | UnknownHostException e) {
      throw new MalformedFrameException("malformed node authentication request");
    }
  }
}
