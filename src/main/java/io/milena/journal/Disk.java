package io.milena.journal;

import io.milena.files.AtomicFileWriter;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/** The durability of files: where tests count, delay and fail it. */
interface Disk {
  /** Returns once the file's bytes, and its length, will survive a loss of power. */
  void force(FileChannel channel) throws IOException;

  /** Returns once names created, moved or deleted in a directory will survive it. */
  void forceDirectory(Path directory) throws IOException;

  /** The machine's. */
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
