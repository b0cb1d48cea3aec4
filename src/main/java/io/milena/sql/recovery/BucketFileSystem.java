package io.milena.sql.recovery;

import io.milena.tier.store.Content;
import io.milena.tier.store.ObjectStore;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.File;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.util.Map;
import java.util.TreeMap;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.core.fs.BlockLocation;
import org.apache.flink.core.fs.FSDataInputStream;
import org.apache.flink.core.fs.FSDataOutputStream;
import org.apache.flink.core.fs.FileStatus;
import org.apache.flink.core.fs.FileSystem;
import org.apache.flink.core.fs.FileSystemFactory;
import org.apache.flink.core.fs.Path;
import org.apache.flink.core.fs.local.LocalDataOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Gives Flink access to a bucket through the client of tiered storage, which has the same
 * credentials and endpoints. As in S3, a directory exists while it has an object.
 */
public final class BucketFileSystem extends FileSystem {

  private static final String ENDPOINT = "milena.sql.checkpoints.endpoint";
  private static final int CHUNK_BYTES = 4 << 20;

  /** Provides the scheme {@code s3:}. Flink finds this class as a service. */
  public static final class Factory implements FileSystemFactory {
    private @Nullable String endpoint;

    @Override
    public String getScheme() {
      return "s3";
    }

    /** The plugin of a Flink cluster takes precedence. */
    @Override
    public int getPriority() {
      return Integer.MIN_VALUE + 1;
    }

    @Override
    public void configure(Configuration settings) {
      endpoint = settings.toMap().get(ENDPOINT);
    }

    @Override
    public FileSystem create(URI uri) {
      String bucket = "s3://" + uri.getAuthority();
      return new BucketFileSystem(URI.create(bucket), ObjectStore.at(bucket, endpoint));
    }
  }

  private final URI bucket;
  private final ObjectStore store;

  private BucketFileSystem(URI bucket, ObjectStore store) {
    this.bucket = bucket;
    this.store = store;
  }

  /** Makes this process use an S3-compatible server instead of AWS. */
  public static void useEndpoint(String url) {
    FileSystem.initialize(Configuration.fromMap(Map.of(ENDPOINT, url)), null);
  }

  private static String key(Path path) {
    return path.toUri().getPath().replaceFirst("^/", "");
  }

  @Override
  public URI getUri() {
    return bucket;
  }

  @Override
  public Path getWorkingDirectory() {
    return new Path(bucket + "/");
  }

  @Override
  public Path getHomeDirectory() {
    return getWorkingDirectory();
  }

  @Override
  public boolean isDistributedFS() {
    return true;
  }

  @Override
  public BlockLocation[] getFileBlockLocations(FileStatus file, long start, long length) {
    return new BlockLocation[0];
  }

  @Override
  public FileStatus getFileStatus(Path path) throws IOException {
    try {
      long storedMs = store.storedMs(key(path));
      for (FileStatus sibling : listStatus(path.getParent())) {
        if (sibling.getPath().getName().equals(path.getName())) {
          return new Status(path, false, sibling.getLen(), storedMs);
        }
      }
    } catch (NoSuchFileException _) {
      if (hasChildren(path)) {
        return new Status(path, true, 0, 0);
      }
    }
    throw new FileNotFoundException(path + " does not exist");
  }

  @Override
  public boolean exists(Path path) throws IOException {
    try {
      var _ = store.storedMs(key(path));
      return true;
    } catch (NoSuchFileException _) {
      return hasChildren(path);
    }
  }

  private boolean hasChildren(Path path) throws IOException {
    return !store.list(key(path) + "/", false, null).sizes().isEmpty();
  }

  /** The entries have no modification times. */
  @Override
  public FileStatus[] listStatus(Path directory) throws IOException {
    return list(directory, false).entrySet().stream()
        .filter(entry -> !entry.getKey().isEmpty()) // Other clients mark a directory this way.
        .map(entry ->
            new Status(
                new Path(directory, entry.getKey().replaceFirst("/$", "")),
                entry.getKey().endsWith("/"),
                entry.getValue(),
                0))
        .toArray(FileStatus[]::new);
  }

  private Map<String, Long> list(Path directory, boolean isRecursive) throws IOException {
    Map<String, Long> sizes = new TreeMap<>();
    String token = null;
    do {
      ObjectStore.Page page = store.list(key(directory) + "/", isRecursive, token);
      sizes.putAll(page.sizes());
      token = page.next();
    } while (token != null);
    return sizes;
  }

  @Override
  public boolean mkdirs(Path directory) {
    return true;
  }

  @Override
  public boolean rename(Path source, Path target) throws IOException {
    throw new IOException("a bucket cannot rename " + source);
  }

  @Override
  public boolean delete(Path path, boolean isRecursive) throws IOException {
    if (isRecursive) {
      for (String name : list(path, true).keySet()) {
        store.delete(key(path) + "/" + name);
      }
    }
    store.delete(key(path));
    return true;
  }

  @Override
  public FSDataInputStream open(Path path, int bufferSize) {
    return open(path);
  }

  @Override
  public FSDataInputStream open(Path path) {
    return new Download(key(path));
  }

  /** The mode has no effect, because Flink never uses a name twice. */
  @Override
  public FSDataOutputStream create(Path path, WriteMode mode) throws IOException {
    File spool = Files.createTempFile("upload", null).toFile();
    return new LocalDataOutputStream(spool) {
      private boolean isClosed;

      @Override
      public synchronized void close() throws IOException {
        if (!isClosed) {
          isClosed = true;
          try {
            super.close();
            upload(spool, key(path));
          } finally {
            Files.delete(spool.toPath());
          }
        }
      }
    };
  }

  private void upload(File spool, String key) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(spool, "r")) {
      Content content = new Content();
      for (long next = 0; next < file.length(); next += CHUNK_BYTES) {
        long position = next;
        Content.Part part = () -> read(file, position);
        content.add(part.read(), part);
      }
      store.put(key, content);
    }
  }

  private static ByteBuffer read(RandomAccessFile file, long position) throws IOException {
    byte[] bytes = new byte[(int) Math.min(CHUNK_BYTES, file.length() - position)];
    file.seek(position);
    file.readFully(bytes);
    return ByteBuffer.wrap(bytes);
  }

  private final class Download extends FSDataInputStream {
    private final String key;
    private ByteBuffer chunk = ByteBuffer.allocate(0);
    private long chunkPosition;
    private boolean isLastChunk;

    Download(String key) {
      this.key = key;
    }

    @Override
    public long getPos() {
      return chunkPosition + chunk.position();
    }

    @Override
    public void seek(long position) {
      if (chunkPosition <= position && position <= chunkPosition + chunk.limit()) {
        chunk.position((int) (position - chunkPosition));
      } else {
        chunk = ByteBuffer.allocate(0);
        chunkPosition = position;
        isLastChunk = false;
      }
    }

    private boolean fill() throws IOException {
      if (!chunk.hasRemaining() && !isLastChunk) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try {
          store.get(key, getPos(), CHUNK_BYTES, bytes);
        } catch (EOFException _) {
          // The previous chunk has ended with the object.
        }
        chunkPosition = getPos();
        chunk = ByteBuffer.wrap(bytes.toByteArray());
        isLastChunk = chunk.limit() < CHUNK_BYTES;
      }
      return chunk.hasRemaining();
    }

    @Override
    public int read() throws IOException {
      return fill() ? Byte.toUnsignedInt(chunk.get()) : -1;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      if (length > 0 && !fill()) {
        return -1;
      }
      int count = Math.min(length, chunk.remaining());
      chunk.get(target, offset, count);
      return count;
    }
  }

  /** The names of the components are those of the interface's methods. */
  private record Status(Path getPath, boolean isDir, long getLen, long getModificationTime)
      implements FileStatus {
    @Override
    public long getBlockSize() {
      return CHUNK_BYTES;
    }

    @Override
    public short getReplication() {
      return 1;
    }

    @Override
    public long getAccessTime() {
      return 0;
    }
  }
}
