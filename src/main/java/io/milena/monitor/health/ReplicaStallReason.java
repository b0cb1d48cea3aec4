package io.milena.monitor.health;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The reason why a replica cannot append or commit records. Only the node that hosts the replica
 * knows it; it is not in the metadata.
 *
 * @param node the node that hosts the replica
 * @param withoutSpace whether appends are failing because the disk is full
 * @param waitsFor for a leader whose high watermark is stalled below its log end offset, the nodes
 *     that have not stored the next records; this includes the leader if its own disk is the cause
 */
public record ReplicaStallReason(
    int node, String topic, int partition, boolean withoutSpace, List<Integer> waitsFor) {

  public ReplicaStallReason {
    waitsFor = List.copyOf(waitsFor);
  }

  /**
   * Encodes the REPLICA_STALLS response, version 0: replica count (int32); for each replica its
   * node (int32), topic (UTF), partition (int32), disk-full flag (boolean), and the count (int32)
   * and IDs (int32 each) of the nodes that it waits for.
   */
  public static byte[] encode(List<ReplicaStallReason> stallReasons) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      out.writeInt(stallReasons.size());
      for (ReplicaStallReason stallReason : stallReasons) {
        out.writeInt(stallReason.node());
        out.writeUTF(stallReason.topic());
        out.writeInt(stallReason.partition());
        out.writeBoolean(stallReason.withoutSpace());
        out.writeInt(stallReason.waitsFor().size());
        for (int node : stallReason.waitsFor()) {
          out.writeInt(node);
        }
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
  public static List<ReplicaStallReason> decode(ByteBuffer body) throws IOException {
    byte[] bytes = new byte[body.remaining()];
    body.get(bytes);
    try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
      List<ReplicaStallReason> stallReasons = new ArrayList<>();
      for (int left = in.readInt(); left > 0; left--) {
        int node = in.readInt();
        String topic = in.readUTF();
        int partition = in.readInt();
        boolean withoutSpace = in.readBoolean();
        List<Integer> waitsFor = new ArrayList<>();
        for (int nodes = in.readInt(); nodes > 0; nodes--) {
          waitsFor.add(in.readInt());
        }
        stallReasons.add(new ReplicaStallReason(node, topic, partition, withoutSpace, waitsFor));
      }
      return stallReasons;
    }
  }
}
