package io.milena.sql.recovery;

import static java.util.Objects.requireNonNull;

import io.milena.common.files.AtomicFileWriter;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import org.apache.flink.core.fs.FSDataOutputStream;
import org.apache.flink.core.fs.FileSystem;
import org.apache.flink.core.fs.FileSystemFactory;
import org.apache.flink.core.fs.Path;
import org.apache.flink.core.fs.RecoverableFsDataOutputStream;
import org.apache.flink.core.fs.RecoverableWriter;
import org.apache.flink.core.fs.local.LocalDataOutputStream;
import org.apache.flink.core.fs.local.LocalFileSystem;
import org.apache.flink.core.fs.local.LocalRecoverableWriter;

/**
 * Flink's local file system, except that a file and its directory entry are durable once the file
 * is closed. A checkpoint is therefore on disk before Flink commits its transactions or deletes
 * older checkpoints. Flink itself syncs only the content of the metadata file.
 */
public final class SyncingFileSystem extends LocalFileSystem {

  /** Replaces Flink's implementation of {@code file:}. Flink finds this class as a service. */
  public static final class Factory implements FileSystemFactory {
    @Override
    public String getScheme() {
      return "file";
    }

    @Override
    public int getPriority() {
      return 1;
    }

    @Override
    public FileSystem create(URI uri) {
      return new SyncingFileSystem();
    }
  }

  @Override
  public boolean mkdirs(Path directory) throws IOException {
    createDirectories(pathToFile(directory).getAbsoluteFile());
    return true;
  }

  static void createDirectories(File directory) throws IOException {
    if (!directory.isDirectory()) {
      createDirectories(requireNonNull(directory.getParentFile()));
      Files.createDirectories(directory.toPath());
      syncEntry(directory);
    }
  }

  private static void syncEntry(File file) throws IOException {
    AtomicFileWriter.syncDirectory(file.toPath().getParent());
  }

  @Override
  public FSDataOutputStream create(Path path, WriteMode mode) throws IOException {
    super.create(path, mode).close(); // This checks the mode and creates the directories.
    File file = pathToFile(path);
    return new LocalDataOutputStream(file) {
      private boolean isClosed;

      @Override
      public synchronized void close() throws IOException {
        try {
          if (!isClosed) {
            isClosed = true;
            sync();
            syncEntry(file);
          }
        } finally {
          super.close();
        }
      }
    };
  }

  @Override
  public LocalRecoverableWriter createRecoverableWriter() {
    return new LocalRecoverableWriter(this) {
      @Override
      public RecoverableFsDataOutputStream open(Path path) throws IOException {
        var _ = mkdirs(path.getParent());
        return new MetadataStream(super.open(path), pathToFile(path));
      }
    };
  }

  /** Writes a temporary file, which Flink syncs and renames to complete a checkpoint. */
  private static final class MetadataStream extends RecoverableFsDataOutputStream {
    private final RecoverableFsDataOutputStream temporary;
    private final File target;

    MetadataStream(RecoverableFsDataOutputStream temporary, File target) {
      this.temporary = temporary;
      this.target = target;
    }

    @Override
    public void write(int value) throws IOException {
      temporary.write(value);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      temporary.write(bytes, offset, length);
    }

    @Override
    public long getPos() throws IOException {
      return temporary.getPos();
    }

    @Override
    public void flush() throws IOException {
      temporary.flush();
    }

    @Override
    public void sync() throws IOException {
      temporary.sync();
    }

    @Override
    public RecoverableWriter.ResumeRecoverable persist() throws IOException {
      return temporary.persist();
    }

    @Override
    public void close() throws IOException {
      temporary.close();
    }

    @Override
    public Committer closeForCommit() throws IOException {
      Committer rename = temporary.closeForCommit();
      return new Committer() {
        @Override
        public void commit() throws IOException {
          rename.commit();
          syncEntry(target);
        }

        @Override
        public void commitAfterRecovery() throws IOException {
          rename.commitAfterRecovery();
          syncEntry(target);
        }

        @Override
        public RecoverableWriter.CommitRecoverable getRecoverable() {
          return rename.getRecoverable();
        }
      };
    }
  }
}
