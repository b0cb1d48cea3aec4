package io.milena.common.files;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** Reads the end of a log file that may have been rotated. */
public final class LogTail {

  private LogTail() {}

  /**
   * Returns the lines in the last bytes of a log, continuing in the newest rotated file if the
   * current one is shorter. Missing files count as empty. A line that the limit cuts is omitted,
   * because it could begin within a secret, which would then not be recognized.
   */
  public static String read(Path log, int bytesMax) throws IOException {
    // One more byte shows whether the first line is complete.
    byte[] current = lastBytes(log, bytesMax + 1);
    byte[] older = lastBytes(RollingLog.rotated(log, 1), bytesMax + 1 - current.length);
    String text =
        new String(older, StandardCharsets.UTF_8) + new String(current, StandardCharsets.UTF_8);
    if (older.length + current.length <= bytesMax) {
      return text;
    }
    int lineEnd = text.indexOf('\n');
    return lineEnd < 0 ? "" : text.substring(lineEnd + 1);
  }

  /** Returns up to {@code count} bytes from the end of one file, or none if it does not exist. */
  public static byte[] lastBytes(Path file, int count) throws IOException {
    try (SeekableByteChannel channel = Files.newByteChannel(file)) {
      channel.position(Math.max(0, channel.size() - count));
      return Channels.newInputStream(channel).readNBytes(count);
    } catch (NoSuchFileException absent) {
      return new byte[0];
    }
  }
}
