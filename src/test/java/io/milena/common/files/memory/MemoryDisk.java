package io.milena.common.files.memory;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The disk of one simulated machine. Code reaches it through {@link #root()} with {@link
 * java.nio.file.Files} and {@link java.nio.channels.FileChannel}.
 *
 * <p>The durability model is that of a journaling file system. The bytes of a file are durable once
 * that file is flushed. Changes of directory entries reach the disk in the order in which they were
 * made. A flush of a directory commits them up to its last change, and a flush of a file up to its
 * creation. This class is deterministic and not thread-safe.
 */
public final class MemoryDisk {

  /** Thrown by every operation from the point at which {@link #crashAfter} ends the process. */
  public static final class ProcessKilled extends Error {
    ProcessKilled() {
      super("the simulated process was killed", null, false, false);
    }
  }

  private final MemoryFileSystem fileSystem = new MemoryFileSystem(this);
  private final LongSupplier clockMs;
  private final Inode.Directory root;

  /** The actions that undo the uncommitted changes of directory entries, oldest first. */
  private final ArrayDeque<Runnable> journal = new ArrayDeque<>();

  private final List<Inode.File> locked = new ArrayList<>();
  private long journalEnd;
  private long nextInode = 1;
  private int process;
  private int boot;
  private int mount;
  private String mountTable = "21 1 8:1 / / rw - ext4 /dev/sda1 rw";
  private long changesUntilCrash = Long.MAX_VALUE;
  private BooleanSupplier isFull = () -> false;
  private Runnable beforeEachChange = () -> {};
  private @Nullable Predicate<String> failsNextFlush;
  private int failedFlushes;
  private long readBytes;

  /** Creates an empty disk whose clock reads 0. */
  public MemoryDisk() {
    this(() -> 0);
  }

  /** Creates an empty disk that takes modification times from a clock in epoch milliseconds. */
  public MemoryDisk(LongSupplier clockMs) {
    this.clockMs = clockMs;
    this.root = new Inode.Directory(nextInode++, 0);
  }

  public Path root() {
    return fileSystem.getPath("/");
  }

  /**
   * Makes a write that extends a file fail with ENOSPC, after half of its bytes, on a condition.
   */
  public void fillWhen(BooleanSupplier condition) {
    isFull = condition;
  }

  /** Replaces the text of {@code /proc/self/mountinfo}. This changes no other file. */
  public void setMountTable(String text) {
    mountTable = text;
  }

  /** Sets an action that precedes every change. If it does not return, the disk hangs. */
  public void beforeEachChange(Runnable action) {
    beforeEachChange = action;
  }

  /** Returns the number of bytes that have been read from all files. */
  public long readBytes() {
    return readBytes;
  }

  void onRead(int bytes) {
    readBytes += bytes;
  }

  /** Makes the next flush fail; see {@link #failNextFlush(Predicate)}. */
  public void failNextFlush() {
    failNextFlush(_ -> true);
  }

  /**
   * Makes the next flush of a matching path fail with EIO. As on Linux, the bytes remain readable,
   * and later flushes succeed without writing them.
   */
  public void failNextFlush(Predicate<String> path) {
    failsNextFlush = path;
  }

  /** Returns the number of flushes that have failed. */
  public int failedFlushes() {
    return failedFlushes;
  }

  /** Lists the files that have bytes which a failed flush has left in the page cache only. */
  public List<String> filesWithUnwritablePages() {
    List<String> paths = new ArrayList<>();
    visit(
        root,
        "",
        (path, inode) -> {
          if (inode instanceof Inode.File file && file.hasUnwritablePages()) {
            paths.add(path);
          }
        });
    return paths;
  }

  /**
   * Lets a number of changes succeed, and then throws {@link ProcessKilled} until {@link
   * #killProcess} or {@link #losePower} is called. This interrupts code between two system calls.
   */
  public void crashAfter(long changes) {
    changesUntilCrash = changes;
  }

  /** Returns whether the process has reached the point that {@link #crashAfter} set. */
  public boolean hasCrashed() {
    return changesUntilCrash < 0;
  }

  /** Closes all channels and releases their locks. Unflushed changes stay in the page cache. */
  public void killProcess() {
    process++;
    changesUntilCrash = Long.MAX_VALUE;
    locked.forEach(file -> file.isLocked = false);
    locked.clear();
  }

  /** Kills the process, and loses a random part of the unflushed changes. */
  public void losePower(RandomGenerator random) {
    boot++;
    remount(random);
    mount = 0;
  }

  /**
   * Like {@link #losePower}, but only the file system is shut down, and the kernel keeps running.
   */
  public void remount(RandomGenerator random) {
    killProcess();
    mount++;
    for (int lost = random.nextInt(journal.size() + 1); lost > 0; lost--) {
      journal.removeLast().run();
    }
    journal.clear();
    visit(
        root,
        "",
        (_, inode) -> {
          if (inode instanceof Inode.File file) {
            file.losePower(random);
          }
        });
  }

  /** Makes every change durable, as the kernel does after some seconds. */
  public void flushAll() {
    journal.clear();
    visit(
        root,
        "",
        (_, inode) -> {
          if (inode instanceof Inode.File file) {
            file.flush();
          }
        });
  }

  /** Returns a backup of the current content, including unflushed changes. */
  public MemoryDisk copy() {
    MemoryDisk copy = new MemoryDisk(clockMs);
    root.entries.forEach((name, inode) -> copy.root.entries.put(name, copy.copyOf(inode)));
    return copy;
  }

  /** Lists all files and directories except the root, in alphabetical order. */
  public List<Path> list() {
    List<Path> paths = new ArrayList<>();
    visit(root, "", (path, _) -> paths.add(fileSystem.getPath(path)));
    return paths;
  }

  /**
   * Durably replaces a file or directory with its state in a backup, or deletes it if the backup
   * does not have it. Its parent must exist.
   */
  public void restore(Path path, MemoryDisk backup) throws IOException {
    MemoryPath target = MemoryPath.of(path);
    Inode old = backup.find(target);
    flushAll();
    if (target.getNameCount() == 0) {
      root.entries.clear();
      backup.root.entries.forEach((name, inode) -> root.entries.put(name, copyOf(inode)));
    } else if (old == null) {
      parentOf(target).entries.remove(target.name());
    } else {
      parentOf(target).entries.put(target.name(), copyOf(old));
    }
  }

  /** Returns whether a file or directory has the same content in a backup. */
  public boolean isSameIn(MemoryDisk backup, Path path) {
    return isSame(find(MemoryPath.of(path)), backup.find(MemoryPath.of(path)));
  }

  private static boolean isSame(@Nullable Inode one, @Nullable Inode other) {
    if (one instanceof Inode.File a && other instanceof Inode.File b) {
      return Arrays.equals(a.array(), 0, a.size(), b.array(), 0, b.size());
    }
    if (one instanceof Inode.Directory a && other instanceof Inode.Directory b) {
      return a.entries.keySet().equals(b.entries.keySet())
          && a.entries.keySet().stream()
              .allMatch(name -> isSame(a.entries.get(name), b.entries.get(name)));
    }
    return one == null && other == null;
  }

  private Inode copyOf(Inode inode) {
    return switch (inode) {
      case Inode.File file -> file.copy(nextInode++);
      case Inode.Directory directory -> {
        Inode.Directory copy = new Inode.Directory(nextInode++, directory.modifiedMs);
        directory.entries.forEach((name, child) -> copy.entries.put(name, copyOf(child)));
        yield copy;
      }
    };
  }

  private interface Visitor {
    void visit(String path, Inode inode);
  }

  private static void visit(Inode.Directory directory, String path, Visitor visitor) {
    directory.entries.forEach((name, inode) -> {
      visitor.visit(path + "/" + name, inode);
      if (inode instanceof Inode.Directory child) {
        visit(child, path + "/" + name, visitor);
      }
    });
  }

  // ---- the system calls of MemoryFileSystem and MemoryChannel

  int process() {
    return process;
  }

  long nowMs() {
    return clockMs.getAsLong();
  }

  boolean isFull() {
    return isFull.getAsBoolean();
  }

  /** Must precede every operation that changes the disk. */
  void beforeChange() {
    beforeEachChange.run();
    if (--changesUntilCrash < 0) {
      throw new ProcessKilled();
    }
  }

  boolean tryLock(Inode.File file) {
    if (file.isLocked) {
      return false;
    }
    file.isLocked = true;
    locked.add(file);
    return true;
  }

  @Nullable Inode find(MemoryPath path) {
    Inode.File ofKernel = kernelFile(String.join("/", path.names()));
    if (ofKernel != null) {
      return ofKernel;
    }
    Inode inode = root;
    for (String name : path.names()) {
      inode = inode instanceof Inode.Directory directory ? directory.entries.get(name) : null;
    }
    return inode;
  }

  /** Returns a file that Linux provides, or null. These files do not appear in any listing. */
  private Inode.@Nullable File kernelFile(String path) {
    String text =
        switch (path) {
          case "proc/sys/kernel/random/boot_id" -> "boot-" + boot;
          case "proc/self/mountinfo" -> mountTable;
          case "sys/dev/block/8:1/uevent" -> "DEVNAME=sda1";
          case "sys/fs/ext4/sda1" -> "";
          default -> null;
        };
    if (text == null) {
      return null;
    }
    Inode.File file = new Inode.File(mount, 0);
    file.write(0, text.getBytes(StandardCharsets.US_ASCII));
    return file;
  }

  Inode get(MemoryPath path) throws IOException {
    Inode inode = find(path);
    if (inode == null) {
      throw new NoSuchFileException(path.toString());
    }
    return inode;
  }

  Inode.Directory directory(MemoryPath path) throws IOException {
    if (get(path) instanceof Inode.Directory directory) {
      return directory;
    }
    throw new NotDirectoryException(path.toString());
  }

  private Inode.Directory parentOf(MemoryPath path) throws IOException {
    if (!(path.toAbsolutePath().getParent() instanceof MemoryPath parent)) {
      throw new FileAlreadyExistsException(path.toString());
    }
    return directory(parent);
  }

  Inode create(MemoryPath path, boolean isDirectory) throws IOException {
    Inode.Directory parent = parentOf(path);
    if (parent.entries.containsKey(path.name())) {
      throw new FileAlreadyExistsException(path.toString());
    }
    beforeChange();
    Inode inode =
        isDirectory
            ? new Inode.Directory(nextInode++, nowMs())
            : new Inode.File(nextInode++, nowMs());
    record(link(parent, path.name(), inode), parent, inode);
    return inode;
  }

  void delete(MemoryPath path) throws IOException {
    if (get(path) instanceof Inode.Directory directory && !directory.entries.isEmpty()) {
      throw new DirectoryNotEmptyException(path.toString());
    }
    Inode.Directory parent = parentOf(path);
    beforeChange();
    record(link(parent, path.name(), null), parent);
  }

  void rename(MemoryPath source, MemoryPath target, boolean mayReplace) throws IOException {
    Inode inode = get(source);
    Inode replaced = find(target);
    if (replaced == inode) {
      return;
    }
    if (replaced != null && !mayReplace) {
      throw new FileAlreadyExistsException(target.toString());
    }
    if (replaced instanceof Inode.Directory directory && !directory.entries.isEmpty()) {
      throw new DirectoryNotEmptyException(target.toString());
    }
    Inode.Directory from = parentOf(source);
    Inode.Directory to = parentOf(target);
    beforeChange();
    Runnable undoRemoval = link(from, source.name(), null);
    Runnable undoAddition = link(to, target.name(), inode);
    record(
        () -> {
          undoAddition.run();
          undoRemoval.run();
        },
        from,
        to);
  }

  void flush(Inode inode) throws IOException {
    beforeChange();
    if (failsNextFlush != null && failsNextFlush.test(pathOf(inode))) {
      failsNextFlush = null;
      failedFlushes++;
      if (inode instanceof Inode.File file) {
        file.failFlush();
      }
      throw new IOException("Input/output error");
    }
    if (inode instanceof Inode.File file) {
      file.flush();
    }
    while (!journal.isEmpty() && journalEnd - journal.size() < inode.journalPosition) {
      journal.removeFirst();
    }
  }

  private String pathOf(Inode inode) {
    List<String> paths = new ArrayList<>(List.of(""));
    visit(root, "", (path, each) -> paths.addAll(each == inode ? List.of(path) : List.of()));
    return paths.getLast();
  }

  /** Sets or removes an entry, and returns the action that undoes this. */
  private Runnable link(Inode.Directory directory, String name, @Nullable Inode inode) {
    Inode before = directory.entries.get(name);
    directory.entries.compute(name, (_, _) -> inode);
    directory.modifiedMs = nowMs();
    return () -> directory.entries.compute(name, (_, _) -> before);
  }

  private void record(Runnable undo, Inode... changed) {
    journal.add(undo);
    journalEnd++;
    for (Inode inode : changed) {
      inode.journalPosition = journalEnd;
    }
  }
}
