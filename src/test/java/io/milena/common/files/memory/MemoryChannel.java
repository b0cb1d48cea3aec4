package io.milena.common.files.memory;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.NonWritableChannelException;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** An open file of a {@link MemoryDisk}. A mapping is a copy, which does not see later writes. */
final class MemoryChannel extends FileChannel {

  private final MemoryDisk disk;
  private final Inode inode;
  private final boolean isWritable;
  private final int process;
  private long position;
  private boolean holdsLock;

  MemoryChannel(MemoryDisk disk, Inode inode, boolean isWritable) {
    this.disk = disk;
    this.inode = inode;
    this.isWritable = isWritable;
    this.process = disk.process();
  }

  private void checkOpen() throws IOException {
    if (!isOpen() || process != disk.process()) {
      throw new ClosedChannelException();
    }
  }

  private Inode.File file() throws IOException {
    checkOpen();
    if (inode instanceof Inode.File file) {
      return file;
    }
    throw new IOException("Is a directory");
  }

  private Inode.File changedFile() throws IOException {
    Inode.File file = file();
    if (!isWritable) {
      throw new NonWritableChannelException();
    }
    disk.beforeChange();
    file.modifiedMs = disk.nowMs();
    return file;
  }

  @Override
  public int read(ByteBuffer target, long from) throws IOException {
    Inode.File file = file();
    if (from >= file.size()) {
      return target.hasRemaining() ? -1 : 0;
    }
    int count = Math.min(target.remaining(), file.size() - (int) from);
    target.put(file.array(), (int) from, count);
    disk.onRead(count);
    return count;
  }

  @Override
  public int read(ByteBuffer target) throws IOException {
    int count = read(target, position);
    position += Math.max(0, count);
    return count;
  }

  @Override
  public long read(ByteBuffer[] targets, int offset, int length) throws IOException {
    long start = position;
    for (int i = offset; i < offset + length; i++) {
      if (read(targets[i]) < 0 && position == start) {
        return -1;
      }
    }
    return position - start;
  }

  @Override
  public int write(ByteBuffer source, long at) throws IOException {
    Inode.File file = changedFile();
    byte[] bytes = new byte[source.remaining()];
    source.get(bytes);
    if (at + bytes.length > file.size() && disk.isFull()) {
      file.write((int) at, Arrays.copyOf(bytes, bytes.length / 2));
      throw new IOException("No space left on device");
    }
    file.write((int) at, bytes);
    return bytes.length;
  }

  @Override
  public int write(ByteBuffer source) throws IOException {
    int count = write(source, position);
    position += count;
    return count;
  }

  @Override
  public long write(ByteBuffer[] sources, int offset, int length) throws IOException {
    long start = position;
    for (int i = offset; i < offset + length; i++) {
      write(sources[i]);
    }
    return position - start;
  }

  @Override
  public long position() {
    return position;
  }

  @Override
  public FileChannel position(long newPosition) {
    position = newPosition;
    return this;
  }

  @Override
  public long size() throws IOException {
    return file().size();
  }

  @Override
  public FileChannel truncate(long size) throws IOException {
    changedFile().truncate((int) size);
    position = Math.min(position, size);
    return this;
  }

  @Override
  public void force(boolean metadata) throws IOException {
    checkOpen();
    disk.flush(inode);
  }

  @Override
  public long transferTo(long from, long count, WritableByteChannel target) throws IOException {
    return from >= size() ? 0 : target.write(copy(from, Math.min(count, size() - from)));
  }

  @Override
  public long transferFrom(ReadableByteChannel source, long at, long count) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(count, 1 << 16));
    source.read(bytes);
    return write(bytes.flip(), at);
  }

  @Override
  public MappedByteBuffer map(MapMode mode, long from, long size) throws IOException {
    return (MappedByteBuffer) ByteBuffer.allocateDirect((int) size).put(copy(from, size)).flip();
  }

  @Override
  public MemorySegment map(MapMode mode, long from, long size, Arena arena) throws IOException {
    return MemorySegment.ofBuffer(copy(from, size));
  }

  private ByteBuffer copy(long from, long size) throws IOException {
    if (from + size > size()) {
      throw new IOException("Channel not open for writing - cannot extend file to required size");
    }
    return ByteBuffer.wrap(Arrays.copyOfRange(file().array(), (int) from, (int) (from + size)));
  }

  @Override
  public FileLock lock(long from, long size, boolean shared) {
    throw MemoryFileSystem.unsupported("waiting for a lock");
  }

  @Override
  public @Nullable FileLock tryLock(long from, long size, boolean shared) throws IOException {
    if (!disk.tryLock(file())) {
      return null;
    }
    holdsLock = true;
    return new FileLock(this, from, size, shared) {
      @Override
      public boolean isValid() {
        return holdsLock;
      }

      @Override
      public void release() {
        releaseLock();
      }
    };
  }

  private void releaseLock() {
    if (holdsLock && process == disk.process() && inode instanceof Inode.File file) {
      file.isLocked = false;
    }
    holdsLock = false;
  }

  @Override
  protected void implCloseChannel() {
    releaseLock();
  }
}
