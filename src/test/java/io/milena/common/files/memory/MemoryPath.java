package io.milena.common.files.memory;

import java.net.URI;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.ProviderMismatchException;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A path on a {@link MemoryDisk}. There are no links, and the working directory is the root. */
record MemoryPath(MemoryFileSystem fileSystem, boolean isAbsolute, List<String> names)
    implements Path {

  static MemoryPath of(Path path) {
    if (path instanceof MemoryPath memoryPath) {
      return memoryPath;
    }
    throw new ProviderMismatchException(path + " is not on a simulated disk");
  }

  MemoryDisk disk() {
    return fileSystem.disk;
  }

  String name() {
    return names.getLast();
  }

  @Override
  public MemoryFileSystem getFileSystem() {
    return fileSystem;
  }

  @Override
  public @Nullable Path getRoot() {
    return isAbsolute ? new MemoryPath(fileSystem, true, List.of()) : null;
  }

  @Override
  public @Nullable Path getFileName() {
    return names.isEmpty() ? null : getName(names.size() - 1);
  }

  @Override
  public @Nullable Path getParent() {
    return names.size() > (isAbsolute ? 0 : 1)
        ? new MemoryPath(fileSystem, isAbsolute, names.subList(0, names.size() - 1))
        : null;
  }

  @Override
  public int getNameCount() {
    return names.size();
  }

  @Override
  public Path getName(int index) {
    return subpath(index, index + 1);
  }

  @Override
  public Path subpath(int beginIndex, int endIndex) {
    return new MemoryPath(fileSystem, false, names.subList(beginIndex, endIndex));
  }

  @Override
  public boolean startsWith(Path other) {
    return other instanceof MemoryPath prefix
        && prefix.isAbsolute == isAbsolute
        && prefix.names.size() <= names.size()
        && names.subList(0, prefix.names.size()).equals(prefix.names);
  }

  @Override
  public boolean endsWith(Path other) {
    return other instanceof MemoryPath suffix
        && (suffix.isAbsolute
            ? equals(suffix)
            : suffix.names.size() <= names.size()
                && names
                    .subList(names.size() - suffix.names.size(), names.size())
                    .equals(suffix.names));
  }

  @Override
  public Path normalize() {
    return this;
  }

  @Override
  public Path resolve(Path other) {
    MemoryPath child = of(other);
    if (child.isAbsolute) {
      return child;
    }
    List<String> joined = new ArrayList<>(names.size() + child.names.size());
    joined.addAll(names);
    joined.addAll(child.names);
    return new MemoryPath(fileSystem, isAbsolute, joined);
  }

  @Override
  public Path relativize(Path other) {
    if (!other.startsWith(this)) {
      throw new IllegalArgumentException(other + " is not below " + this);
    }
    return other.subpath(names.size(), other.getNameCount());
  }

  @Override
  public URI toUri() {
    return URI.create("memory:" + toAbsolutePath());
  }

  @Override
  public Path toAbsolutePath() {
    return new MemoryPath(fileSystem, true, names);
  }

  @Override
  public Path toRealPath(LinkOption... options) {
    return toAbsolutePath();
  }

  @Override
  public WatchKey register(
      WatchService watcher, WatchEvent.Kind<?>[] events, WatchEvent.Modifier... modifiers) {
    throw new ProviderMismatchException("A simulated disk has no watch service");
  }

  @Override
  public int compareTo(Path other) {
    return toString().compareTo(other.toString());
  }

  /** Does not depend on object identity, so that hash tables of paths iterate reproducibly. */
  @Override
  public int hashCode() {
    return names.hashCode();
  }

  @Override
  public String toString() {
    return (isAbsolute ? "/" : "") + String.join("/", names);
  }
}
