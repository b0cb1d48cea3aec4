package io.milena.storage.segment;

import io.milena.common.files.DirectIo;
import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * A segment file that is read with direct I/O. Such reads test the disk instead of the page cache,
 * and do not evict the data that consumers need. Confined to the thread that opens it.
 */
public final class UncachedFile implements Closeable {

  private static final int BUFFER_BYTES = 1 << 20;

  private final FileChannel channel;
  private final int blockBytes;
  private final Arena arena = Arena.ofConfined();
  private final ByteBuffer buffer;

  private UncachedFile(FileChannel channel, int blockBytes) {
    this.channel = channel;
    this.blockBytes = blockBytes;
    this.buffer = arena.allocate(BUFFER_BYTES, blockBytes).asByteBuffer();
  }

  /**
   * Opens a segment's log file. Returns null if the file system does not support direct I/O, or if
   * the file has been renamed or replaced.
   */
  public static @Nullable UncachedFile open(SharedSegment segment) {
    Path file = segment.file();
    try {
      long blockBytes = Files.getFileStore(file).getBlockSize();
      if (Long.bitCount(blockBytes) != 1 || blockBytes > BUFFER_BYTES / 2) {
        return null;
      }
      FileChannel channel = DirectIo.open(file, StandardOpenOption.READ, (int) blockBytes);
      if (channel == null) {
        return null;
      }
      boolean isSameFile = false;
      try {
        isSameFile = LogFiles.has(file, segment.fileId());
        return isSameFile ? new UncachedFile(channel, (int) blockBytes) : null;
      } finally {
        if (!isSameFile) {
          channel.close();
        }
      }
    } catch (IOException | UnsupportedOperationException unsupported) {
      return null;
    }
  }

  /** Returns a verifying scanner for a range. Earlier scanners must no longer be used. */
  public BatchScanner scanner(long from, long end) {
    return BatchScanner.aligned(channel, from, end, buffer, blockBytes);
  }

  @Override
  public void close() throws IOException {
    try (arena) {
      channel.close();
    }
  }
}
