package io.milena.cluster;

import io.milena.metadata.image.NodeImage.ClusterAddress;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.Uuid;

/**
 * The identity and current address of a node. Nodes exchange these while one of them starts,
 * because any of them may have moved.
 *
 * @param clusterId the ID of the node's cluster
 * @param address the address at which other nodes can now reach it
 */
public record NodeAddressInfo(Uuid clusterId, int nodeId, ClusterAddress address) {

  /** The version of the NODE_ADDRESS API. */
  public static final short VERSION = 0;

  /**
   * Encodes the NODE_ADDRESS request or response, version 0: cluster ID (2 x int64), node ID
   * (int32), host (UTF), port (int32).
   */
  public byte[] encode() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      out.writeLong(clusterId.getMostSignificantBits());
      out.writeLong(clusterId.getLeastSignificantBits());
      out.writeInt(nodeId);
      out.writeUTF(address.host());
      out.writeInt(address.port());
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
  public static NodeAddressInfo decode(ByteBuffer body) throws IOException {
    byte[] bytes = new byte[body.remaining()];
    body.get(bytes);
    try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
      return new NodeAddressInfo(
          new Uuid(in.readLong(), in.readLong()),
          in.readInt(),
          new ClusterAddress(in.readUTF(), in.readInt()));
    }
  }
}
