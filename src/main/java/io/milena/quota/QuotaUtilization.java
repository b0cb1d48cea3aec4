package io.milena.quota;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The utilization of one quota on one node.
 *
 * @param quota the quota name, such as {@code producer_byte_rate}
 * @param names the entity names by type: {@code user}, {@code client-id} or {@code ip}
 * @param ratio the usage divided by the limit
 */
public record QuotaUtilization(String quota, Map<String, String> names, double ratio) {

  public QuotaUtilization {
    names = Map.copyOf(names);
  }

  /**
   * Serializes a QUOTA_UTILIZATION response, version 0. It consists of the number of entries
   * (int32) and, for each, the quota name (UTF), the ratio (float64), the number of entity names
   * (int32), and the type and value of each name (both UTF).
   */
  public static byte[] encode(List<QuotaUtilization> uses) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      out.writeInt(uses.size());
      for (QuotaUtilization use : uses) {
        out.writeUTF(use.quota());
        out.writeDouble(use.ratio());
        out.writeInt(use.names().size());
        for (Map.Entry<String, String> name : use.names().entrySet()) {
          out.writeUTF(name.getKey());
          out.writeUTF(name.getValue());
        }
      }
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return bytes.toByteArray();
  }

  /**
   * Deserializes the output of {@link #encode}.
   *
   * @throws IOException if the bytes are malformed
   */
  public static List<QuotaUtilization> decode(ByteBuffer body) throws IOException {
    byte[] bytes = new byte[body.remaining()];
    body.get(bytes);
    try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
      List<QuotaUtilization> uses = new ArrayList<>();
      for (int left = in.readInt(); left > 0; left--) {
        String quota = in.readUTF();
        double ratio = in.readDouble();
        Map<String, String> names = new HashMap<>();
        for (int more = in.readInt(); more > 0; more--) {
          names.put(in.readUTF(), in.readUTF());
        }
        uses.add(new QuotaUtilization(quota, names, ratio));
      }
      return uses;
    }
  }
}
