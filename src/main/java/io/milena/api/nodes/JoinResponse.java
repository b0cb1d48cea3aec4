package io.milena.api.nodes;

import io.milena.cluster.ClusterInfo;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The response of a secured cluster to a node's join request.
 *
 * @param rejectionReason a human-readable reason for rejecting the node, or an empty string if it
 *     is admitted
 * @param authority the private key and certificate of the cluster's CA, in PEM format (RFC 7468)
 * @param trusted the certificates that nodes trust on each other's listeners, in PEM format
 * @param cluster the cluster information, including the cluster secret. A rejected node receives
 *     only the reason.
 */
public record JoinResponse(
    String rejectionReason, String authority, String trusted, Optional<ClusterInfo> cluster) {

  static JoinResponse rejected(String reason) {
    return new JoinResponse(reason, "", "", Optional.empty());
  }

  /**
   * Encodes this as a version 0 JOIN response: the rejection reason, the CA and the trusted
   * certificates as UTF strings, then the {@link ClusterInfo}.
   */
  byte[] encode() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      out.writeUTF(rejectionReason);
      out.writeUTF(authority);
      out.writeUTF(trusted);
      if (cluster.isPresent()) {
        out.write(cluster.get().encode());
      }
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return bytes.toByteArray();
  }

  /**
   * Decodes the output of {@link #encode}.
   *
   * @throws IOException if the bytes are malformed
   */
  public static JoinResponse decode(ByteBuffer body) throws IOException {
    byte[] bytes = new byte[body.remaining()];
    body.get(bytes);
    try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
      String rejectionReason = in.readUTF();
      String authority = in.readUTF();
      String trusted = in.readUTF();
      return rejectionReason.isEmpty()
          ? new JoinResponse(
              "", authority, trusted, Optional.of(ClusterInfo.decode(rest(bytes, in))))
          : rejected(rejectionReason);
    }
  }

  private static ByteBuffer rest(byte[] bytes, DataInputStream in) throws IOException {
    int left = in.available();
    return ByteBuffer.wrap(bytes, bytes.length - left, left);
  }
}
