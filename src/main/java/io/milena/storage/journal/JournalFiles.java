package io.milena.storage.journal;

import io.milena.common.files.AtomicFileWriter;
import io.milena.common.files.OpenFiles;
import io.milena.storage.segment.LogFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;

/**
 * Writes the files of a journal. They are filled with zeros when they are created, so the sync of a
 * group changes no metadata, and does not wait for the journal of the file system.
 *
 * <p>This class is thread-safe. Groups are written without its lock, so they never wait for the
 * creation of a file.
 */
final class JournalFiles {

  /** The name of a file is the salt of its groups, a dot, and its number. */
  static final Pattern NAME = Pattern.compile("\\d{19}\\.\\d{1,2}");

  private static final int ZEROS_BYTES = 256 << 10;

  final long salt = Journal.newId();

  private final Path directory;
  private final int fileBytes;
  private final List<FileChannel> files = new CopyOnWriteArrayList<>();
  private JournalState state = JournalState.EMPTY;
  private boolean isClosed;

  JournalFiles(Path directory, int fileBytes) {
    this.directory = directory;
    this.fileBytes = fileBytes;
  }

  /** Returns the salt in the {@link #NAME} of a file. */
  static long saltOf(String name) {
    return Long.parseUnsignedLong(name, 0, name.indexOf('.'), 10);
  }

  /** Returns the number in the {@link #NAME} of a file, starting at 0. */
  static int numberOf(String name) {
    return Integer.parseInt(name.substring(name.indexOf('.') + 1));
  }

  /** Durably adds a file. An attempt that has failed can be repeated. */
  synchronized void create() throws IOException {
    checkOpen();
    if (files.isEmpty()) {
      Files.createDirectories(directory);
      state.write(directory); // A file without a state would count as corruption.
      AtomicFileWriter.syncDirectory(directory);
      AtomicFileWriter.syncDirectory(directory.getParent());
    }
    Path file = directory.resolve(salt + "." + files.size());
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      ByteBuffer zeros = ByteBuffer.allocate(Math.min(fileBytes, ZEROS_BYTES));
      while (channel.position() < fileBytes) {
        LogFiles.writeFully(channel, zeros.clear());
      }
      channel.force(true);
    } catch (IOException e) {
      Files.deleteIfExists(file);
      throw e;
    }
    AtomicFileWriter.syncDirectory(directory);
    store(state.withAnotherFile(fileBytes));
    files.add(OpenFiles.ofProcess().file(() -> FileChannel.open(file, StandardOpenOption.WRITE)));
  }

  /** Durably writes a group. Calls must not be concurrent. */
  void write(JournalSpace.Location location, ByteBuffer group) throws IOException {
    FileChannel file = files.get(location.file());
    for (long at = location.position(); group.hasRemaining(); ) {
      at += file.write(group, at);
    }
    file.force(false);
  }

  /** Durably gives up the groups up to a sequence number, which may then be overwritten. */
  synchronized void release(long sequence) throws IOException {
    checkOpen();
    store(state.withReleased(sequence));
  }

  private void store(JournalState next) throws IOException {
    next.write(directory);
    state = next;
  }

  private void checkOpen() throws IOException {
    if (isClosed) {
      throw new ClosedChannelException();
    }
  }

  /** Waits for a change of the files, and fails all later ones. */
  synchronized void close() throws IOException {
    isClosed = true;
    for (FileChannel file : files) {
      file.close();
    }
  }

  /** Durably deletes a journal that nobody writes to, if it exists. */
  static void delete(Path directory) throws IOException {
    if (!Files.exists(directory)) {
      return;
    }
    List<String> names =
        LogFiles.names(directory).stream().filter(NAME.asMatchPredicate()).sorted().toList();
    if (!names.isEmpty()) {
      // Otherwise a crash would leave what looks like a journal that has lost files.
      JournalState state = JournalState.read(directory);
      (state == null ? JournalState.EMPTY : state).ended().write(directory);
      for (String name : names) {
        Files.delete(directory.resolve(name));
      }
      AtomicFileWriter.syncDirectory(directory);
    }
    LogFiles.deleteRecursively(directory);
    AtomicFileWriter.syncDirectory(directory.getParent());
  }
}
