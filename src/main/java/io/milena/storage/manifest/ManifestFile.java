package io.milena.storage.manifest;

import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import io.milena.common.UnreadableBytesException;
import io.milena.common.files.AtomicFileWriter;
import io.milena.common.files.ResourceShortage;
import io.milena.storage.manifest.ManifestWrite.Postponed;
import io.milena.storage.segment.ForceFailedException;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.MissingLogFileException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The append-only file that stores the events of a {@link LogManifest}.
 *
 * <pre>
 * file    = entry... zeros
 * entry   = length:int32 crc32c:int32 payload
 * payload = number [topicId partition] count event...
 * </pre>
 *
 * <p>The events of an entry take effect together. Only the first entry has the identity of the log.
 * The numbers increase over the lifetime of a replica, so a checkpoint that stores {@link
 * #syncedNumber} exposes an older copy of the file. The zeros reserve space, so that deletions can
 * be recorded even if another process has taken the last byte of the disk.
 *
 * <p>The file is open only during a call. This class is confined to the log's owner thread, except
 * for {@link #sync} and {@link #syncedNumber}, and for a {@link PendingWrite}, for which the owner
 * waits.
 */
public final class ManifestFile {

  /** The name of the file in the directory of its log. */
  public static final String NAME = "manifest";

  private static final int HEADER_BYTES = 2 * Integer.BYTES;

  /** This is enough for about 30 deletions. */
  private static final int RESERVED_BYTES = 512;

  /** A smaller file occupies one block of the disk in any case. */
  private static final int REWRITTEN_BYTES_MIN = 3_072;

  /**
   * The valid entries at the start of a file.
   *
   * @param number the number of the last of them
   * @param sizeBytes their total size
   * @param hasInvalidEnd whether anything other than zeros follows them
   */
  public record Content(LogManifest manifest, long number, int sizeBytes, boolean hasInvalidEnd) {}

  /** Like {@link Content}, before the events have been applied. */
  public record Entries(
      Uuid topicId,
      int partition,
      List<ManifestEvent> events,
      long number,
      int sizeBytes,
      boolean hasInvalidEnd) {

    /** Returns the content, given the result of applying the events. */
    public Content appliedTo(LogManifest manifest) {
      return new Content(manifest, number, sizeBytes, hasInvalidEnd);
    }

    /** Applies the events to a new manifest. */
    public Content apply() {
      LogManifest manifest = new LogManifest(topicId, partition);
      events.forEach(manifest::apply);
      return appliedTo(manifest);
    }
  }

  /** Stores the events of the operations that are completed with {@link LogStep#run}. */
  @FunctionalInterface
  public interface Writer {
    /** Applies and stores the events on the calling thread, for a log that no actor owns. */
    Writer DIRECT =
        (file, write) -> {
          PendingWrite pending = file.prepare(write);
          write.events().forEach(file.state()::apply);
          pending.store(write.events());
        };

    /** Returns when the events of a write have been applied and stored. */
    void persist(ManifestFile file, ManifestWrite write) throws IOException;
  }

  private final Path directory;
  private volatile Writer writer = Writer.DIRECT;
  private LogManifest manifest;
  private final long inheritedNumber;
  private volatile long number;
  private volatile long syncedNumber;
  private int sizeBytes;

  /**
   * Whether the file differs from {@link #manifest}, and must be replaced before it is extended.
   */
  private boolean isOutdated;

  /**
   * Continues an existing file.
   *
   * @param syncedNumber the last entry that is known to be durable, or 0
   */
  public ManifestFile(Path directory, Content content, long syncedNumber) {
    this.directory = directory;
    this.manifest = content.manifest();
    this.number = content.number();
    this.inheritedNumber = content.number();
    this.sizeBytes = content.sizeBytes();
    this.isOutdated = content.hasInvalidEnd();
    this.syncedNumber = syncedNumber;
  }

  /**
   * Creates the file of a new log. The first flush syncs it, because a sync for each log would
   * dominate the time to create thousands of partitions.
   *
   * @param number the number of the first entry, at least 1
   */
  public static ManifestFile create(Path directory, LogManifest empty, long number)
      throws IOException {
    byte[] entry = entry(number, empty, List.of());
    Files.write(directory.resolve(NAME), padded(entry));
    return new ManifestFile(directory, new Content(empty, number, entry.length, false), 0);
  }

  /**
   * Reads the manifest in the directory of a log.
   *
   * @return null if the file is missing, or its first entry is invalid
   * @throws IOException if the file cannot be read, or if a later release has written it
   */
  public static @Nullable Content read(Path directory) throws IOException {
    Entries entries = readEntries(directory);
    return entries == null ? null : entries.apply();
  }

  /** Like {@link #read}, but does not apply the events. */
  public static @Nullable Entries readEntries(Path directory) throws IOException {
    Path file = directory.resolve(NAME);
    try {
      return decode(ByteBuffer.wrap(Files.readAllBytes(file)));
    } catch (NoSuchFileException missing) {
      return null;
    } catch (UnreadableBytesException e) {
      throw new IOException(file + " requires a later release: " + e.getMessage(), e);
    }
  }

  private static @Nullable Entries decode(ByteBuffer file) {
    Uuid topicId = null;
    int partition = 0;
    List<ManifestEvent> events = new ArrayList<>();
    long number = 0;
    for (byte[] payload = nextPayload(file); payload != null; payload = nextPayload(file)) {
      BytesReader in = new BytesReader(payload, "an entry");
      number = in.number();
      if (topicId == null) {
        topicId = in.uuid();
        partition = in.int32();
      }
      events.addAll(in.readFully(() -> in.list(() -> ManifestEvent.read(in))));
    }
    boolean hasInvalidEnd = !file.equals(ByteBuffer.allocate(file.remaining()));
    return topicId == null
        ? null
        : new Entries(topicId, partition, events, number, file.position(), hasInvalidEnd);
  }

  /** Advances past the next entry, or returns null if it is invalid. */
  private static byte @Nullable [] nextPayload(ByteBuffer file) {
    int at = file.position();
    int length = file.remaining() < HEADER_BYTES ? 0 : file.getInt(at);
    if (length <= 0 || length > file.remaining() - HEADER_BYTES) {
      return null;
    }
    byte[] payload = new byte[length];
    file.get(at + HEADER_BYTES, payload);
    if (crc(payload) != file.getInt(at + Integer.BYTES)) {
      return null;
    }
    file.position(at + HEADER_BYTES + length);
    return payload;
  }

  private static byte[] entry(
      long number, @Nullable LogManifest identity, List<? extends ManifestEvent> events) {
    BytesWriter out = new BytesWriter();
    out.number(number);
    if (identity != null) {
      out.uuid(identity.topicId());
      out.number(identity.partition());
    }
    out.list(events, event -> event.write(out));
    byte[] payload = out.toByteArray();
    return ByteBuffer.allocate(HEADER_BYTES + payload.length)
        .putInt(payload.length)
        .putInt(crc(payload))
        .put(payload)
        .array();
  }

  private static int crc(byte[] payload) {
    CRC32C crc = new CRC32C();
    crc.update(payload);
    return (int) crc.getValue();
  }

  private static byte[] padded(byte[] entry) {
    return Arrays.copyOf(entry, entry.length + 2 * RESERVED_BYTES);
  }

  /** Returns the current state. A write that fails can replace it with an earlier copy. */
  public LogManifest state() {
    return manifest;
  }

  /** Returns the directory of the log. */
  public Path directory() {
    return directory;
  }

  /** Returns the number of the last entry. */
  public long number() {
    return number;
  }

  /** Returns the number of the last entry that survives a power failure, or 0 if there is none. */
  public long syncedNumber() {
    return syncedNumber;
  }

  /** Returns whether the current state survives a power failure. */
  public boolean isDurable() {
    return !isOutdated && syncedNumber >= number;
  }

  /**
   * Returns whether the entries that existed when the log was opened may not be durable. The
   * previous process may have been killed between an append and its sync.
   */
  public boolean mayLoseInheritedEntries() {
    return inheritedNumber > Math.max(1, syncedNumber); // The first entry has no event.
  }

  /**
   * Returns the step that stores events. Afterwards the file has all earlier events too, even if
   * the write has none. The step fails with an {@link IOException} if the disk has failed, or if it
   * is full and the zeros are used up.
   */
  public LogStep<Void> persist(ManifestWrite write) throws IOException {
    if (write.events().isEmpty()) {
      prepare(write).store(List.of()); // This only brings the file up to date.
      return LogStep.done();
    }
    return new LogStep.Persist<>(
        this,
        write,
        failure -> {
          if (failure != null) {
            throw new LogStep.IoFailure(failure);
          }
          return LogStep.done();
        });
  }

  /** Returns who stores the events for {@link LogStep#run}. */
  public Writer writer() {
    return writer;
  }

  /** Changes {@link #writer()}, because the log has a new owner. */
  public void writeWith(Writer newWriter) {
    writer = newWriter;
  }

  /** Begins a write. The caller must then apply its events to the state, and store them. */
  public PendingWrite prepare(ManifestWrite write) {
    return new PendingWrite(write);
  }

  /**
   * A write whose events are applied to the {@link #state} first, and stored afterwards, as in Akka
   * Persistence.
   */
  public final class PendingWrite {
    private final ManifestWrite write;

    /** The state to return to if the events cannot be stored. */
    private final LogManifest before;

    private PendingWrite(ManifestWrite write) {
      this.write = write;
      boolean isKept = write.postponed() == Postponed.ON_ANY_SHORTAGE || write.events().isEmpty();
      this.before = isKept ? manifest : manifest.copy();
    }

    /** Returns the directory of the log. */
    public Path directory() {
      return directory;
    }

    /** Returns whether {@link #store} waits for a sync. */
    public boolean isSlow() {
      return write.isSynced() || isOutdated;
    }

    /** Writes the events, which the state already has. The log must not be used meanwhile. */
    public void store(List<ManifestEvent> events) throws IOException {
      try {
        append(events);
      } catch (IOException e) {
        boolean isPostponed = write.postponed().allows(e);
        isOutdated |= !events.isEmpty() && (isPostponed || before == manifest);
        if (!isPostponed) {
          manifest = before;
          throw e;
        }
      }
      if (write.isSynced()) {
        sync();
      }
    }
  }

  private void append(List<ManifestEvent> events) throws IOException {
    if (isOutdated) {
      rewrite();
    } else if (!events.isEmpty()) {
      try (FileChannel channel =
          FileChannel.open(directory.resolve(NAME), StandardOpenOption.WRITE)) {
        long next = number + 1;
        byte[] entry = entry(next, null, events);
        allocate(channel, entry.length);
        channel.position(sizeBytes);
        isOutdated = true;
        LogFiles.writeFully(channel, ByteBuffer.wrap(entry));
        sizeBytes += entry.length;
        number = next;
      } catch (NoSuchFileException deleted) {
        rewrite();
      }
      isOutdated = false;
    }
  }

  /** Allocates the space for an entry first, so that a full disk cannot leave a partial one. */
  private void allocate(FileChannel channel, int entryBytes) throws IOException {
    long allocatedBytes = channel.size();
    if (allocatedBytes >= sizeBytes + entryBytes + RESERVED_BYTES) {
      return;
    }
    try {
      LogFiles.writeFully(
          channel.position(sizeBytes), ByteBuffer.wrap(padded(new byte[entryBytes])));
    } catch (IOException e) {
      channel.truncate(allocatedBytes);
      if (allocatedBytes < sizeBytes + entryBytes || !LogFailedException.isShortage(e)) {
        throw e;
      }
    }
  }

  /** Makes the appended entries durable. This does no I/O if they already are. */
  public void sync() throws IOException {
    long appended = number;
    if (appended > syncedNumber) {
      Path file = directory.resolve(NAME);
      try {
        LogFiles.force(file);
      } catch (IOException e) {
        throw ForceFailedException.of(file, e);
      }
      onSynced(appended);
    }
  }

  private synchronized void onSynced(long synced) {
    syncedNumber = Math.max(syncedNumber, synced);
  }

  /** Writes the postponed events, and shortens the file if most of its entries are obsolete. */
  public void maintain() throws IOException {
    if (isOutdated
        || (sizeBytes > REWRITTEN_BYTES_MIN
            && sizeBytes > 2 * entry(number, manifest, manifest.events()).length)) {
      rewrite();
    }
  }

  /** Makes the state durable, even if the file has been damaged while the log was open. */
  public void close() throws IOException {
    Content stored = read(directory);
    isOutdated |= stored == null || stored.number() != number || stored.hasInvalidEnd();
    LogFailedException.unlessShortage(this::maintain);
    sync();
  }

  /** Takes the number of another copy of the log, so that one checkpoint is valid for both. */
  public void renumberLike(ManifestFile other) throws IOException {
    other.sync();
    rewrite(other.number);
    syncedNumber = number;
  }

  private void rewrite() throws IOException {
    rewrite(number + 1);
  }

  private void rewrite(long next) throws IOException {
    sync(); // A concurrent flush must not rely on the new file before its name is durable.
    byte[] entry = entry(next, manifest, manifest.events());
    Path file = directory.resolve(NAME);
    try {
      AtomicFileWriter.write(file, padded(entry));
    } catch (NoSuchFileException e) {
      throw new MissingLogFileException(file);
    } catch (IOException e) {
      // A full disk fails before the file is replaced, so its reserve remains usable.
      isOutdated |= ResourceShortage.of(e) != ResourceShortage.SPACE;
      throw e;
    }
    isOutdated = false;
    sizeBytes = entry.length;
    number = next;
    onSynced(next);
  }
}
