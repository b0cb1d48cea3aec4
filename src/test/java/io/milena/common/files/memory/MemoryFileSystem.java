package io.milena.common.files.memory;

import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.WatchService;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.FileStoreAttributeView;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Presents a {@link MemoryDisk} as a {@link FileSystem}. */
final class MemoryFileSystem extends FileSystem {

  static final FileStore STORE = new Store();
  private static final FileSystemProvider PROVIDER = new MemoryProvider();

  final MemoryDisk disk;

  MemoryFileSystem(MemoryDisk disk) {
    this.disk = disk;
  }

  @Override
  public Path getPath(String first, String... more) {
    String path = more.length == 0 ? first : first + "/" + String.join("/", more);
    List<String> names = new ArrayList<>(List.of(path.split("/")));
    names.removeIf(String::isEmpty);
    return new MemoryPath(this, path.startsWith("/"), names);
  }

  @Override
  public PathMatcher getPathMatcher(String syntaxAndPattern) {
    PathMatcher matcher = FileSystems.getDefault().getPathMatcher(syntaxAndPattern);
    return path -> matcher.matches(Path.of(path.toString()));
  }

  @Override
  public FileSystemProvider provider() {
    return PROVIDER;
  }

  @Override
  public void close() {}

  @Override
  public boolean isOpen() {
    return true;
  }

  @Override
  public boolean isReadOnly() {
    return false;
  }

  @Override
  public String getSeparator() {
    return "/";
  }

  @Override
  public Iterable<Path> getRootDirectories() {
    return List.of(disk.root());
  }

  @Override
  public Iterable<FileStore> getFileStores() {
    return List.of(STORE);
  }

  @Override
  public Set<String> supportedFileAttributeViews() {
    return Set.of("basic");
  }

  @Override
  public UserPrincipalLookupService getUserPrincipalLookupService() {
    throw unsupported("users");
  }

  @Override
  public WatchService newWatchService() {
    throw unsupported("a watch service");
  }

  static RuntimeException unsupported(String feature) {
    return new UnsupportedOperationException("A simulated disk does not support " + feature);
  }

  /** A store with constant free space. It has no block size, which rules out direct I/O. */
  private static final class Store extends FileStore {
    /** So small that the journal of a log directory fills and is reused within a short run. */
    private static final long BYTES = 16 << 20;

    @Override
    public String name() {
      return "memory";
    }

    @Override
    public String type() {
      return "memory";
    }

    @Override
    public boolean isReadOnly() {
      return false;
    }

    @Override
    public long getTotalSpace() {
      return BYTES;
    }

    @Override
    public long getUsableSpace() {
      return BYTES;
    }

    @Override
    public long getUnallocatedSpace() {
      return BYTES;
    }

    @Override
    public boolean supportsFileAttributeView(Class<? extends FileAttributeView> type) {
      return false;
    }

    @Override
    public boolean supportsFileAttributeView(String name) {
      return false;
    }

    @Override
    public <V extends FileStoreAttributeView> @Nullable V getFileStoreAttributeView(Class<V> type) {
      return null;
    }

    @Override
    public Object getAttribute(String attribute) {
      throw unsupported(attribute);
    }
  }
}
