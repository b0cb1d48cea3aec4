package io.milena.storage.journal;

import io.milena.storage.segment.LogFailedException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The entries that a previous process has left in its journal, without their batches.
 *
 * <p>A group is written only after its predecessor has been synced. A crash can therefore tear only
 * the last one, and any other group that is invalid and not released is corrupt.
 *
 * @param entries the entries of each journal ID, in the order of their writes
 * @param unknownSequence the last group that is corrupt and whose entries are unknown, 0 if there
 *     is none, or {@code Long.MAX_VALUE} if the end of the journal is unknown
 * @param fault describes the corruption of groups and files, or is null if there is none
 */
record StoredJournal(Map<Long, List<Entry>> entries, long unknownSequence, @Nullable String fault) {

  /**
   * An entry with the location of its batches.
   *
   * @param file the file of the journal, or null if the group is corrupt
   * @param isSynced whether a later group shows that this one was synced
   */
  record Entry(StoredGroup.Item item, @Nullable Path file, long sequence, boolean isSynced) {}

  private record Found(StoredGroup group, Path file) {}

  /**
   * Reads the directory of a journal, if it has files. One that cannot be read counts as corrupt.
   */
  static @Nullable StoredJournal read(Path directory) throws IOException {
    if (JournalFiles.names(directory).isEmpty()
        && JournalState.readOrEmpty(directory).fileCount() == 0) {
      return null;
    }
    Reader reader = new Reader(directory);
    reader.readFiles();
    return reader.index();
  }

  private static final class Reader {
    private final Path directory;
    private final TreeMap<Long, Found> groups = new TreeMap<>();
    private long releasedSequence;
    private long unknownSequence;
    private @Nullable String fault;
    private ByteBuffer buffer = ByteBuffer.allocate(0);

    Reader(Path directory) {
      this.directory = directory;
    }

    void readFiles() throws IOException {
      List<String> names = new ArrayList<>(JournalFiles.names(directory));
      JournalState state = readState();
      if (state == null) {
        onUnknown(Long.MAX_VALUE, "its file '" + JournalState.NAME + "' is missing or corrupt");
      } else {
        releasedSequence = state.releasedSequence();
        names.removeIf(name -> JournalFiles.numberOf(name) >= state.fileCount());
        if (names.size() != state.fileCount()) {
          onUnknown(
              Long.MAX_VALUE,
              "it has %d files instead of %d".formatted(names.size(), state.fileCount()));
        }
      }
      for (String name : names) {
        try {
          readFile(name, state);
        } catch (IOException e) {
          onUnreadable(name, e);
        }
      }
    }

    private @Nullable JournalState readState() throws IOException {
      try {
        return JournalState.read(directory);
      } catch (IOException e) {
        onUnreadable(JournalState.NAME, e);
        return null;
      }
    }

    private void onUnreadable(String name, IOException cause) throws IOException {
      if (LogFailedException.isShortage(cause)) {
        throw cause;
      }
      onUnknown(Long.MAX_VALUE, name + " cannot be read (" + cause + ")");
    }

    private void readFile(String name, @Nullable JournalState state) throws IOException {
      Path file = directory.resolve(name);
      int fileBytes = (int) Math.min(Files.size(file), JournalLimits.FILE_BYTES_MAX);
      if (state != null && fileBytes < state.fileBytes()) {
        onUnknown(Long.MAX_VALUE, name + " is truncated");
      }
      buffer = buffer.capacity() < fileBytes ? ByteBuffer.allocateDirect(fileBytes) : buffer;
      try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
        buffer.clear();
        while (buffer.hasRemaining() && channel.read(buffer) > 0) {}
        buffer.flip();
      }
      long salt = JournalFiles.saltOf(name);
      for (int at = 0; at < buffer.limit(); ) {
        StoredGroup group = StoredGroup.read(buffer, at, salt);
        if (group != null && group.sequence() > releasedSequence) {
          groups.put(group.sequence(), new Found(group, file));
          at += group.sizeBytes();
        } else {
          at += StoredGroup.BLOCK_BYTES;
        }
      }
    }

    StoredJournal index() {
      Map<Long, List<Entry>> entries = new HashMap<>();
      long last = releasedSequence;
      for (Map.Entry<Long, Found> next; (next = groups.pollFirstEntry()) != null; ) {
        long sequence = next.getKey();
        StoredGroup group = next.getValue().group();
        List<Entry> found = new ArrayList<>();
        if (sequence - 1 > last) {
          onUnknown(
              sequence - 2 > last ? sequence - 2 : 0,
              "groups %d to %d are corrupt".formatted(last + 1, sequence - 1));
          for (JournalEntry lost : group.previous()) {
            found.add(new Entry(new StoredGroup.Item(lost, 0, 0), null, sequence - 1, true));
          }
        }
        for (StoredGroup.Item item : group.items()) {
          found.add(new Entry(item, next.getValue().file(), sequence, !groups.isEmpty()));
        }
        for (Entry entry : found) {
          entries
              .computeIfAbsent(entry.item().entry().journalId(), _ -> new ArrayList<>())
              .add(entry);
        }
        last = sequence;
      }
      return new StoredJournal(entries, unknownSequence, fault);
    }

    private void onUnknown(long sequence, String description) {
      unknownSequence = Math.max(unknownSequence, sequence);
      fault = fault == null ? description : fault;
    }
  }
}
