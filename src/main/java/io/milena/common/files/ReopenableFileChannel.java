package io.milena.common.files;

import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import org.jspecify.annotations.Nullable;

/**
 * A file channel that holds a file descriptor only while it is in use. {@link OpenFiles} releases
 * the descriptor of an idle channel, and the next call reopens the file transparently. This class
 * is thread-safe. It supports only absolute positions.
 *
 * <p>The descriptor is never released during a call: each call increments and decrements a
 * reference count, which costs two atomic operations if the file is open.
 *
 * <p>The kernel reports a pending write-back error to the caller that opens and flushes the file
 * next, unless it has evicted the inode by then. Data that must be known to be durable therefore
 * has to be flushed before the descriptor is released.
 */
public final class ReopenableFileChannel extends FileChannel {

  /** Opens the file at its current path. */
  @FunctionalInterface
  public interface Source {
    /**
     * @throws IOException if the file cannot be opened, or if a different file is now at its path
     */
    FileChannel open() throws IOException;
  }

  private static final int RELEASED = -1;

  private static final VarHandle USERS;

  static {
    try {
      USERS = MethodHandles.lookup().findVarHandle(ReopenableFileChannel.class, "users", int.class);
    } catch (ReflectiveOperationException impossible) {
      throw new ExceptionInInitializerError(impossible);
    }
  }

  private final OpenFiles owner;
  private final Source source;

  /** Null while the descriptor is released. Written under the lock of this object. */
  private volatile @Nullable FileChannel channel;

  /**
   * The number of calls in progress, or {@link #RELEASED} while the descriptor is released. It
   * changes to and from that value only under the lock of this object.
   */
  private volatile int users = RELEASED;

  /**
   * Whether the file was used again since it was opened or last considered for eviction. This
   * prevents files that are used once from evicting frequently used ones. A data race on this field
   * only affects performance.
   */
  private boolean isRecentlyUsed;

  ReopenableFileChannel(OpenFiles owner, Source source) {
    this.owner = owner;
    this.source = source;
  }

  // ---- opening and releasing the descriptor

  /**
   * Registers a call, and reopens the file if necessary. The caller must call {@link #leave()}
   * afterwards.
   */
  private FileChannel enter() throws IOException {
    int before = users;
    while (before != RELEASED) {
      if (USERS.compareAndSet(this, before, before + 1)) {
        FileChannel open = channel;
        if (open != null && open.isOpen()) {
          if (!isRecentlyUsed) {
            isRecentlyUsed = true;
          }
          return open;
        }
        leave();
        break;
      }
      before = users;
    }
    return owner.open(this);
  }

  private void leave() {
    USERS.getAndAdd(this, -1);
  }

  /** Opens the file unless another thread already has, and registers a call. */
  synchronized FileChannel openAndEnter() throws IOException {
    if (!isOpen()) {
      throw new ClosedChannelException();
    }
    FileChannel open = channel;
    if (open == null || !open.isOpen()) { // An interrupt closes it for all threads.
      open = source.open();
      channel = open;
    }
    if (users == RELEASED) {
      owner.opened(this);
      users = 1;
    } else {
      USERS.getAndAdd(this, 1);
    }
    return open;
  }

  /**
   * Releases the descriptor unless a call is in progress.
   *
   * @param evenFresh whether to release it even if the file was used since the last attempt
   * @return false if the file stays open
   */
  boolean releaseDescriptor(boolean evenFresh) throws IOException {
    FileChannel open;
    synchronized (this) {
      if (isOpen() && isRecentlyUsed && !evenFresh) {
        isRecentlyUsed = false;
        return false;
      }
      if (!USERS.compareAndSet(this, 0, RELEASED)) {
        return !isOpen();
      }
      open = channel;
      channel = null;
      if (open != null) {
        open.close();
      }
    }
    return true;
  }

  /** Closes the file permanently. Reads in progress and later reads fail. */
  @Override
  protected void implCloseChannel() throws IOException {
    synchronized (this) {
      FileChannel open = channel;
      channel = null;
      if (open != null) {
        open.close();
      }
    }
  }

  /** Runs an operation that must not race with reopening the file, such as renaming it. */
  public synchronized void runExclusively(Change change) throws IOException {
    change.run();
  }

  /** An operation on the path of a file. */
  @FunctionalInterface
  public interface Change {
    void run() throws IOException;
  }

  // ---- I/O

  @Override
  public int read(ByteBuffer target, long position) throws IOException {
    FileChannel open = enter();
    try {
      return open.read(target, position);
    } finally {
      leave();
    }
  }

  @Override
  public int write(ByteBuffer bytes, long position) throws IOException {
    FileChannel open = enter();
    try {
      return open.write(bytes, position);
    } finally {
      leave();
    }
  }

  @Override
  public long transferTo(long position, long count, WritableByteChannel target) throws IOException {
    FileChannel open = enter();
    try {
      return open.transferTo(position, count, target);
    } finally {
      leave();
    }
  }

  @Override
  public long size() throws IOException {
    FileChannel open = enter();
    try {
      return open.size();
    } finally {
      leave();
    }
  }

  @Override
  public FileChannel truncate(long sizeBytes) throws IOException {
    FileChannel open = enter();
    try {
      open.truncate(sizeBytes);
      return this;
    } finally {
      leave();
    }
  }

  @Override
  public void force(boolean metadata) throws IOException {
    FileChannel open = enter();
    try {
      open.force(metadata);
    } finally {
      leave();
    }
  }

  /** Maps a region of the file. The mapping remains valid after the descriptor is released. */
  @Override
  public MappedByteBuffer map(MapMode mode, long position, long sizeBytes) throws IOException {
    FileChannel open = enter();
    try {
      return open.map(mode, position, sizeBytes);
    } finally {
      leave();
    }
  }

  /** Maps a region of the file. The mapping remains valid after the descriptor is released. */
  @Override
  public java.lang.foreign.MemorySegment map(
      MapMode mode, long position, long sizeBytes, java.lang.foreign.Arena arena)
      throws IOException {
    FileChannel open = enter();
    try {
      return open.map(mode, position, sizeBytes, arena);
    } finally {
      leave();
    }
  }

  // ---- unsupported operations: the channel has no position

  private static UnsupportedOperationException withoutPosition() {
    return new UnsupportedOperationException(
        "A reopenable file channel does not support positions or locks");
  }

  @Override
  public int read(ByteBuffer target) {
    throw withoutPosition();
  }

  @Override
  public long read(ByteBuffer[] targets, int offset, int length) {
    throw withoutPosition();
  }

  @Override
  public int write(ByteBuffer bytes) {
    throw withoutPosition();
  }

  @Override
  public long write(ByteBuffer[] bytes, int offset, int length) {
    throw withoutPosition();
  }

  @Override
  public long transferFrom(ReadableByteChannel bytes, long position, long count) {
    throw withoutPosition();
  }

  @Override
  public long position() {
    throw withoutPosition();
  }

  @Override
  public FileChannel position(long newPosition) {
    throw withoutPosition();
  }

  @Override
  public FileLock lock(long position, long size, boolean shared) {
    throw withoutPosition();
  }

  @Override
  public FileLock tryLock(long position, long size, boolean shared) {
    throw withoutPosition();
  }
}
