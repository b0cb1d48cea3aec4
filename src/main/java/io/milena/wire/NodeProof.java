package io.milena.wire;

import io.milena.metadata.image.security.Principals;
import io.milena.security.Authorizer;
import io.milena.security.ClusterSecret;
import io.milena.wire.handler.MalformedFrameException;
import io.milena.wire.handler.PrivateApi;
import io.milena.wire.transport.FrameReader;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;

/**
 * The private request by which a connection says that a node speaks: for itself, or for a client of
 * its own, whose rights then count. It has no answer, and holds for what follows it. Version 0:
 *
 * <pre>
 * proof                 32 bytes, see {@link ClusterSecret#proof}
 * principal             int16 length | UTF-8: TYPE:NAME; length 0 when the node speaks for itself
 * address of the client int8 length | 4 or 16 bytes
 * custom principal      the remaining bytes, if any: see {@link Authorizer#serialize}
 * </pre>
 *
 * @param client whom the node speaks for; null for itself
 */
record NodeProof(@Nullable Client client) {

  static final short VERSION = 0;

  /** Somebody whose request a node passes on. */
  @SuppressWarnings("ArrayRecordComponent") // passed on, never compared
  record Client(KafkaPrincipal principal, InetAddress address, byte[] serialized) {}

  /** A frame with it, ready to be sent. */
  ByteBuffer frame(ClusterSecret secret) {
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
    return ByteBuffer.allocate(
            FrameReader.SIZE_FIELD_BYTES + PrivateRequest.HEADER_BYTES + bodyBytes)
        .putInt(PrivateRequest.HEADER_BYTES + bodyBytes)
        .putShort(PrivateApi.NODE_PROOF)
        .putShort(VERSION)
        .putInt(0)
        .put(secret.proof())
        .putShort((short) name.length)
        .put(name)
        .put((byte) address.length)
        .put(address)
        .put(custom)
        .flip();
  }

  /**
   * Reads the body.
   *
   * @throws MalformedFrameException where it does not prove what it says
   */
  static NodeProof read(short version, ByteBuffer body, ClusterSecret secret)
      throws MalformedFrameException {
    if (version != VERSION || !secret.isProvedBy(body)) {
      throw new MalformedFrameException(
          "it says that it is a node of this cluster, and does not know the cluster's secret. Is it"
              + " one of another cluster, whose addresses are out of date?");
    }
    try {
      byte[] name = new byte[body.getShort()];
      body.get(name);
      byte[] address = new byte[body.get()];
      body.get(address);
      if (name.length == 0) {
        return new NodeProof(null);
      }
      byte[] custom = new byte[body.remaining()];
      body.get(custom);
      String principal = new String(name, StandardCharsets.UTF_8);
      int colon = principal.indexOf(':');
      return new NodeProof(
          new Client(
              new KafkaPrincipal(principal.substring(0, colon), principal.substring(colon + 1)),
              InetAddress.getByAddress(address),
              custom));
    } catch (BufferUnderflowException
        | NegativeArraySizeException
        | IndexOutOfBoundsException
        | UnknownHostException e) {
      throw new MalformedFrameException("a node's proof that cannot be read");
    }
  }
}
