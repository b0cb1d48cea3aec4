package io.milena.common.files.memory;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.FileTime;
import java.nio.file.spi.FileSystemProvider;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Translates the calls of {@link Files} into operations on a {@link MemoryDisk}. */
final class MemoryProvider extends FileSystemProvider {

  @Override
  public FileChannel newFileChannel(
      Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
      throws IOException {
    MemoryPath file = MemoryPath.of(path);
    MemoryDisk disk = file.disk();
    boolean isWritable = options.contains(WRITE) || options.contains(APPEND);
    boolean isNew =
        isWritable
            && (options.contains(CREATE_NEW)
                || (options.contains(CREATE) && disk.find(file) == null));
    Inode inode = isNew ? disk.create(file, false) : disk.get(file);
    if (isWritable && inode instanceof Inode.Directory) {
      throw new FileSystemException(path.toString(), null, "Is a directory");
    }
    FileChannel channel = new MemoryChannel(disk, inode, isWritable);
    if (isWritable && !isNew && options.contains(TRUNCATE_EXISTING)) {
      channel.truncate(0);
    }
    return options.contains(APPEND) ? channel.position(channel.size()) : channel;
  }

  @Override
  public SeekableByteChannel newByteChannel(
      Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
      throws IOException {
    return newFileChannel(path, options, attributes);
  }

  @Override
  public DirectoryStream<Path> newDirectoryStream(
      Path path, DirectoryStream.Filter<? super Path> filter) throws IOException {
    MemoryPath directory = MemoryPath.of(path);
    List<Path> entries = new ArrayList<>();
    for (String name : directory.disk().directory(directory).entries.keySet()) {
      Path entry = path.resolve(name);
      if (filter.accept(entry)) {
        entries.add(entry);
      }
    }
    return new DirectoryStream<>() {
      @Override
      public Iterator<Path> iterator() {
        return entries.iterator();
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public void createDirectory(Path path, FileAttribute<?>... attributes) throws IOException {
    MemoryPath.of(path).disk().create(MemoryPath.of(path), true);
  }

  @Override
  public void delete(Path path) throws IOException {
    MemoryPath.of(path).disk().delete(MemoryPath.of(path));
  }

  @Override
  public void copy(Path source, Path target, CopyOption... options) throws IOException {
    if (Files.isDirectory(source)) {
      Files.createDirectory(target);
    } else {
      Files.write(
          target,
          Files.readAllBytes(source),
          options.length == 0 ? CREATE_NEW : CREATE,
          TRUNCATE_EXISTING);
    }
  }

  @Override
  public void move(Path source, Path target, CopyOption... options) throws IOException {
    // Both ATOMIC_MOVE and REPLACE_EXISTING replace the target on Linux.
    MemoryPath.of(source)
        .disk()
        .rename(MemoryPath.of(source), MemoryPath.of(target), options.length > 0);
  }

  @Override
  public void checkAccess(Path path, AccessMode... modes) throws IOException {
    inode(path);
  }

  @Override
  public boolean exists(Path path, LinkOption... options) {
    return MemoryPath.of(path).disk().find(MemoryPath.of(path)) != null;
  }

  @Override
  public <A extends BasicFileAttributes> A readAttributes(
      Path path, Class<A> type, LinkOption... options) throws IOException {
    if (type != BasicFileAttributes.class) {
      throw MemoryFileSystem.unsupported(type.getSimpleName());
    }
    return type.cast(new Attributes(inode(path)));
  }

  @Override
  public Map<String, Object> readAttributes(Path path, String names, LinkOption... options)
      throws IOException {
    Attributes attributes = new Attributes(inode(path));
    FileTime modified = attributes.lastModifiedTime();
    return Map.of(
        "ino",
        attributes.fileKey(),
        "size",
        attributes.size(),
        "lastModifiedTime",
        modified,
        "ctime",
        modified);
  }

  @Override
  public <V extends FileAttributeView> @Nullable V getFileAttributeView(
      Path path, Class<V> type, LinkOption... options) {
    return type == BasicFileAttributeView.class ? type.cast(new View(path)) : null;
  }

  @Override
  public void setAttribute(Path path, String attribute, Object value, LinkOption... options) {
    throw MemoryFileSystem.unsupported(attribute);
  }

  @Override
  public boolean isSameFile(Path path, Path other) throws IOException {
    return path.equals(other) || inode(path) == inode(other);
  }

  @Override
  public boolean isHidden(Path path) {
    return false;
  }

  @Override
  public FileStore getFileStore(Path path) {
    return MemoryFileSystem.STORE;
  }

  @Override
  public String getScheme() {
    return "memory";
  }

  @Override
  public FileSystem newFileSystem(URI uri, Map<String, ?> environment) {
    throw MemoryFileSystem.unsupported("URIs");
  }

  @Override
  public FileSystem getFileSystem(URI uri) {
    throw MemoryFileSystem.unsupported("URIs");
  }

  @Override
  public Path getPath(URI uri) {
    throw MemoryFileSystem.unsupported("URIs");
  }

  private static Inode inode(Path path) throws IOException {
    return MemoryPath.of(path).disk().get(MemoryPath.of(path));
  }

  private record View(Path path) implements BasicFileAttributeView {
    @Override
    public String name() {
      return "basic";
    }

    @Override
    public BasicFileAttributes readAttributes() throws IOException {
      return new Attributes(inode(path));
    }

    @Override
    public void setTimes(
        @Nullable FileTime modified, @Nullable FileTime accessed, @Nullable FileTime created)
        throws IOException {
      if (modified != null) {
        inode(path).modifiedMs = modified.toMillis();
      }
    }
  }

  private record Attributes(Inode inode) implements BasicFileAttributes {
    @Override
    public FileTime lastModifiedTime() {
      return FileTime.fromMillis(inode.modifiedMs);
    }

    @Override
    public FileTime lastAccessTime() {
      return lastModifiedTime();
    }

    @Override
    public FileTime creationTime() {
      return lastModifiedTime();
    }

    @Override
    public boolean isRegularFile() {
      return inode instanceof Inode.File;
    }

    @Override
    public boolean isDirectory() {
      return inode instanceof Inode.Directory;
    }

    @Override
    public boolean isSymbolicLink() {
      return false;
    }

    @Override
    public boolean isOther() {
      return false;
    }

    @Override
    public long size() {
      return inode instanceof Inode.File file ? file.size() : 0;
    }

    @Override
    public Object fileKey() {
      return inode.number;
    }
  }
}
