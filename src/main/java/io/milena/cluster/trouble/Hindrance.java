package io.milena.cluster.trouble;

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
 * What keeps a replica from taking records, or from committing them: the metadata knows nothing of
 * it, only the node that has the replica does.
 *
 * @param node that has the replica
 * @param withoutSpace whether its appends find no space on the disk
 * @param waitsFor where it leads and its high watermark stands still below the log's end: the nodes
 *     that have not kept what follows, its own among them if that is its own disk
 */
public record Hindrance(
    int node, String topic, int partition, boolean withoutSpace, List<Integer> waitsFor) {

  public Hindrance {
    waitsFor = List.copyOf(waitsFor);
  }

  /**
   * As an answer to HINDRANCES, version 0: number of replicas (int32), and of each node (int32),
   * topic (UTF), partition (int32), whether it is without space (boolean), number of nodes that it
   * waits for (int32) and their ids (int32 each).
   */
  public static byte[] encode(List<Hindrance> hindrances) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      out.writeInt(hindrances.size());
      for (Hindrance hindrance : hindrances) {
        out.writeInt(hindrance.node());
        out.writeUTF(hindrance.topic());
        out.writeInt(hindrance.partition());
        out.writeBoolean(hindrance.withoutSpace());
        out.writeInt(hindrance.waitsFor().size());
        for (int node : hindrance.waitsFor()) {
          out.writeInt(node);
        }
      }
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return bytes.toByteArray();
  }

  /**
   * Reads {@link #encode}'s bytes.
   *
   * @throws IOException where they are something else
   */
  public static List<Hindrance> decode(ByteBuffer body) throws IOException {
    byte[] bytes = new byte[body.remaining()];
    body.get(bytes);
    try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
      List<Hindrance> hindrances = new ArrayList<>();
      for (int left = in.readInt(); left > 0; left--) {
        int node = in.readInt();
        String topic = in.readUTF();
        int partition = in.readInt();
        boolean withoutSpace = in.readBoolean();
        List<Integer> waitsFor = new ArrayList<>();
        for (int nodes = in.readInt(); nodes > 0; nodes--) {
          waitsFor.add(in.readInt());
        }
        hindrances.add(new Hindrance(node, topic, partition, withoutSpace, waitsFor));
      }
      return hindrances;
    }
  }
}
