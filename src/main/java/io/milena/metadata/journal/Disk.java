package io.milena.metadata.journal;

import io.milena.common.files.AtomicFileWriter;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/** The operations that make files durable. Tests replace them to count, delay and fail flushes. */
interface Disk {
  /** Blocks until the file's content and length will survive a power failure. */
  void force(FileChannel channel) throws IOException;

  /**
   * Blocks until the files created, renamed or deleted in the directory will survive a power
   * failure.
   */
  void forceDirectory(Path directory) throws IOException;

  /** The implementation that uses the real file system. */
  Disk REAL =
      new Disk() {
        @Override
        public void force(FileChannel channel) throws IOException {
          channel.force(false);
        }

        @Override
        public void forceDirectory(Path directory) throws IOException {
          AtomicFileWriter.syncDirectory(directory);
        }
      };
}
