package io.milena.storage.journal;

import static java.util.Objects.requireNonNull;

import io.milena.common.files.AtomicFileWriter;
import io.milena.common.files.DirectIo;
import io.milena.common.files.OpenFiles;
import io.milena.storage.segment.LogFiles;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Writes the files of a journal. They are filled with zeros when they are created, so the sync of a
 * group changes no metadata, and does not wait for the journal of the file system.
 *
 * <p>This class is thread-safe. Groups are written without its lock, so they never wait for the
 * creation of a file.
 */
final class JournalFiles {

  /** The name of a file is the salt of its groups, a dot, and its number. */
  private static final Pattern NAME = Pattern.compile("\\d{19}\\.\\d{1,2}");

  private static final int ZEROS_BYTES = 256 << 10;

  final long salt = Journal.newId();

  private final Path directory;
  private final int fileBytes;
  private final List<FileChannel> files = new CopyOnWriteArrayList<>();
  private @Nullable JournalState state;
  private int prewrittenFiles;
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
      // A file without a state would count as corruption.
      store(JournalState.readOrEmpty(directory).restarted());
      AtomicFileWriter.syncDirectory(directory);
      AtomicFileWriter.syncDirectory(directory.getParent());
    }
    Path file = directory.resolve(salt + "." + files.size());
    // A write of the state that has failed may be on disk, so the file must then stay complete.
    if (prewrittenFiles == files.size()) {
      prewrite(file);
      prewrittenFiles++;
    }
    AtomicFileWriter.syncDirectory(directory);
    store(requireNonNull(state).withAnotherFile(fileBytes));
    files.add(OpenFiles.ofProcess().file(() -> open(file)));
  }

  /** A group is never read again, so a copy in the page cache would only cost time and memory. */
  private static FileChannel open(Path file) throws IOException {
    FileChannel direct = DirectIo.open(file, StandardOpenOption.WRITE, StoredGroup.BLOCK_BYTES);
    return direct != null ? direct : FileChannel.open(file, StandardOpenOption.WRITE);
  }

  /** Small direct writes leave the disk to the groups, which one large sync would delay. */
  private void prewrite(Path file) throws IOException {
    Files.write(file, new byte[0]);
    try (FileChannel channel = open(file);
        Arena memory = Arena.ofConfined()) {
      ByteBuffer zeros =
          memory.allocate(Math.min(fileBytes, ZEROS_BYTES), StoredGroup.BLOCK_BYTES).asByteBuffer();
      while (channel.position() < fileBytes) {
        LogFiles.writeFully(channel, zeros.clear());
      }
      channel.force(true);
    } catch (IOException e) {
      Files.deleteIfExists(file);
      throw e;
    }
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
    store(requireNonNull(state).withReleased(sequence));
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

  /** Returns the sorted names of the files with groups in the directory of a journal, if any. */
  static List<String> names(Path directory) throws IOException {
    return Files.notExists(directory)
        ? List.of()
        : LogFiles.names(directory).stream().filter(NAME.asMatchPredicate()).sorted().toList();
  }

  /** Durably deletes the files of a journal that is closed. Its state remains. */
  static void delete(Path directory) throws IOException {
    List<String> names = names(directory);
    if (!names.isEmpty() || JournalState.readOrEmpty(directory).fileCount() > 0) {
      // Otherwise a crash would leave what looks like a journal that has lost files.
      JournalState.readOrEmpty(directory).ended().write(directory);
      for (String name : names) {
        Files.delete(directory.resolve(name));
      }
      AtomicFileWriter.syncDirectory(directory);
    }
  }
}
