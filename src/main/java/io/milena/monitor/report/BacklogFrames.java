package io.milena.monitor.report;

import io.milena.broker.monitor.Backlog;
import io.milena.broker.monitor.Backlog.Position;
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
import org.apache.kafka.common.TopicPartition;

/**
 * The wire format of BACKLOGS, version 0:
 *
 * <pre>
 * request   int32 count | count times: topic (int16 length, UTF-8) | int32 partition | int64 offset
 * response  count times, in the same order: int64 lag (-1 if unknown) | int64 oldest timestamp
 * </pre>
 */
final class BacklogFrames {

  private static final long UNKNOWN = -1;

  private BacklogFrames() {}

  static ByteBuffer request(List<Position> positions) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      out.writeInt(positions.size());
      for (Position position : positions) {
        out.writeUTF(position.partition().topic());
        out.writeInt(position.partition().partition());
        out.writeLong(position.committed());
      }
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return ByteBuffer.wrap(bytes.toByteArray());
  }

  /**
   * Decodes the output of {@link #request}.
   *
   * @throws IOException if the bytes are malformed
   */
  static List<Position> positions(ByteBuffer request) throws IOException {
    try (DataInputStream in = input(request)) {
      List<Position> positions = new ArrayList<>();
      for (int left = in.readInt(); left > 0; left--) {
        positions.add(new Position(new TopicPartition(in.readUTF(), in.readInt()), in.readLong()));
      }
      return positions;
    }
  }

  static byte[] response(List<Position> positions, Map<Position, Backlog> known) {
    ByteBuffer bytes = ByteBuffer.allocate(positions.size() * 2 * Long.BYTES);
    for (Position position : positions) {
      Backlog backlog = known.getOrDefault(position, new Backlog(UNKNOWN, Backlog.NONE));
      bytes.putLong(backlog.records()).putLong(backlog.oldestMs());
    }
    return bytes.array();
  }

  /**
   * Decodes the output of {@link #response}.
   *
   * @param positions the committed offsets that were in the request
   * @throws IOException if the bytes are malformed
   */
  static Map<Position, Backlog> backlogs(List<Position> positions, ByteBuffer response)
      throws IOException {
    try (DataInputStream in = input(response)) {
      Map<Position, Backlog> known = HashMap.newHashMap(positions.size());
      for (Position position : positions) {
        Backlog backlog = new Backlog(in.readLong(), in.readLong());
        if (backlog.records() != UNKNOWN) {
          known.put(position, backlog);
        }
      }
      return known;
    }
  }

  private static DataInputStream input(ByteBuffer body) {
    byte[] bytes = new byte[body.remaining()];
    body.get(bytes);
    return new DataInputStream(new ByteArrayInputStream(bytes));
  }
}
