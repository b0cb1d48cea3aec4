package io.milena.broker.monitor.health;

import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import io.milena.common.UnreadableBytesException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/**
 * The logs that one node has quarantined and that the operator has not yet restored or deleted.
 *
 * @param count the total number of quarantined logs
 * @param paths the directories of the first {@link #PATHS_MAX} logs
 */
public record QuarantinedLogs(int count, List<String> paths) {

  /** The maximum number of paths in one response. */
  public static final int PATHS_MAX = 1_000;

  /** Summarizes the directories of all quarantined logs of a node. */
  public static QuarantinedLogs of(List<Path> all) {
    return new QuarantinedLogs(
        all.size(), all.stream().map(Path::toString).sorted().limit(PATHS_MAX).toList());
  }

  /** Returns the response to QUARANTINED_LOGS, version 0: the count and the list of paths. */
  public byte[] encode() {
    BytesWriter out = new BytesWriter();
    out.number(count);
    out.list(paths, out::string);
    return out.toByteArray();
  }

  /**
   * Reads the result of {@link #encode}.
   *
   * @throws IOException if the response is malformed
   */
  public static QuarantinedLogs decode(ByteBuffer body) throws IOException {
    byte[] bytes = new byte[body.remaining()];
    body.get(bytes);
    BytesReader in = new BytesReader(bytes, "list of quarantined logs");
    try {
      return in.readFully(() -> new QuarantinedLogs(in.int32(), in.list(in::string)));
    } catch (UnreadableBytesException malformed) {
      throw new IOException(malformed);
    }
  }
}
