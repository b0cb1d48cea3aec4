package io.milena.storage.journal;

import io.milena.storage.segment.LogFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The part of a journal that recovery needs. With it, a missing file or group is known to be lost.
 * It remains when the journal is deleted, so its absence shows that the whole journal is lost.
 *
 * <pre>
 * file = slot slot
 * slot = version:int64 releasedSequence:int64 fileCount:int32 fileBytes:int32 crc32c:int32 zeros
 * </pre>
 *
 * <p>Each slot is one block. They are overwritten in turn, so a torn write leaves the previous
 * state.
 *
 * @param version increases with each write
 * @param releasedSequence the last group whose segments have all been synced
 * @param fileCount the number of files that have been created completely
 */
record JournalState(long version, long releasedSequence, int fileCount, int fileBytes) {

  static final String NAME = "state";
  private static final JournalState EMPTY = new JournalState(0, 0, 0, 0);

  private static final int CONTENT_BYTES = 24;

  JournalState withReleased(long sequence) {
    return new JournalState(version + 1, sequence, fileCount, fileBytes);
  }

  JournalState withAnotherFile(int sizeBytes) {
    return new JournalState(version + 1, releasedSequence, fileCount + 1, sizeBytes);
  }

  /** Returns the state of a journal that is being deleted, which needs none of its files. */
  JournalState ended() {
    return new JournalState(version + 1, Long.MAX_VALUE, 0, 0);
  }

  /** Returns the state of the next journal in the same directory. */
  JournalState restarted() {
    return new JournalState(version + 1, 0, 0, 0);
  }

  /** Durably stores this state in the directory of a journal. */
  void write(Path directory) throws IOException {
    ByteBuffer slot = ByteBuffer.allocate(StoredGroup.BLOCK_BYTES);
    slot.putLong(version).putLong(releasedSequence).putInt(fileCount).putInt(fileBytes);
    slot.putInt(StoredGroup.crc(slot.slice(0, CONTENT_BYTES)));
    try (FileChannel file =
        FileChannel.open(
            directory.resolve(NAME), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      LogFiles.writeFully(file.position(version % 2 * StoredGroup.BLOCK_BYTES), slot.clear());
      file.force(false);
    }
  }

  /** Like {@link #read}, but returns a state that any other one supersedes if there is none. */
  static JournalState readOrEmpty(Path directory) throws IOException {
    return Objects.requireNonNullElse(read(directory), EMPTY);
  }

  /** Returns the latest valid state in the directory of a journal, or null if there is none. */
  static @Nullable JournalState read(Path directory) throws IOException {
    ByteBuffer file;
    try {
      file = ByteBuffer.wrap(Files.readAllBytes(directory.resolve(NAME)));
    } catch (NoSuchFileException missing) {
      return null;
    }
    JournalState latest = null;
    for (int at = 0;
        at + CONTENT_BYTES + Integer.BYTES <= file.limit();
        at += StoredGroup.BLOCK_BYTES) {
      file.position(at);
      JournalState slot =
          new JournalState(file.getLong(), file.getLong(), file.getInt(), file.getInt());
      if (file.getInt() == StoredGroup.crc(file.slice(at, CONTENT_BYTES))
          && (latest == null || slot.version > latest.version)) {
        latest = slot;
      }
    }
    return latest;
  }
}
