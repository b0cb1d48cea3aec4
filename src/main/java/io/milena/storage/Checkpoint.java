package io.milena.storage;

import io.milena.common.files.AtomicFileWriter;
import io.milena.common.files.PageCache;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.segment.LogFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.apache.kafka.common.Uuid;

/**
 * The checkpoint of a log directory. It may lag behind the logs, and serves only as evidence: it
 * shortens recovery and exposes losses, but never causes a valid batch to be deleted.
 *
 * <pre>
 * header = crc32c:int32 version:int8 isClean:int8 cacheId:byte[40]
 * body   = crc32c:int32 (topicId:int128 partition:int32 entry)...
 * </pre>
 *
 * <p>The header is overwritten in place, so that a node can start and stop on a full disk. A part
 * whose checksum is wrong is ignored.
 *
 * @param isCorrupt whether a part of the file was ignored
 */
public record Checkpoint(Run lastRun, Map<Key, Entry> logs, boolean isCorrupt) {

  /** The name of the file. */
  public static final String NAME = "checkpoint";

  private static final byte VERSION = 1;
  private static final int CACHE_ID_BYTES = 40;
  private static final int HEADER_BYTES = 6 + CACHE_ID_BYTES;
  private static final int ENTRY_BYTES = 48;

  /**
   * The run of a node that last wrote to the logs.
   *
   * @param cacheId the {@link PageCache#id} of the directory, or an empty string if that is unknown
   * @param isClean whether it has closed all logs
   */
  public record Run(String cacheId, boolean isClean) {

    /** A run that must be assumed to have ended in a machine crash. */
    static final Run UNKNOWN = new Run("", false);

    /** Returns whether unflushed writes may be lost, given the current {@link PageCache#id}. */
    boolean mayHaveLostUnflushed(Optional<String> currentCacheId) {
      return !isClean && !currentCacheId.equals(Optional.of(cacheId));
    }
  }

  /** Identifies a log, regardless of the name of its topic. */
  public record Key(Uuid topicId, int partition) {}

  /**
   * The offsets that a log is known to have reached.
   *
   * @param recoveryPoint the offset below which all records are flushed
   * @param manifestNumber see {@link OpenState#manifestNumber}
   * @param highWatermark the exclusive end of the committed records
   * @param highWatermarkEpoch the leader epoch of the last committed record, or -1 if it is unknown
   */
  public record Entry(
      long recoveryPoint, long manifestNumber, long highWatermark, int highWatermarkEpoch) {

    /** The entry of a log that the checkpoint does not list. */
    public static final Entry NONE = new Entry(0, OpenState.NOT_CHECKPOINTED, 0, -1);
  }

  /** Reads the checkpoint of a log directory, which is empty if the file is missing. */
  public static Checkpoint read(Path directory) throws IOException {
    ByteBuffer file;
    try {
      file = ByteBuffer.wrap(Files.readAllBytes(directory.resolve(NAME)));
    } catch (NoSuchFileException missing) {
      return new Checkpoint(Run.UNKNOWN, Map.of(), false);
    }
    if (file.limit() < HEADER_BYTES + Integer.BYTES || file.get(Integer.BYTES) != VERSION) {
      return new Checkpoint(Run.UNKNOWN, Map.of(), true);
    }
    ByteBuffer header = file.slice(0, HEADER_BYTES);
    ByteBuffer body = file.slice(HEADER_BYTES, file.limit() - HEADER_BYTES);
    boolean hasHeader = header.getInt() == crc(header);
    boolean hasBody = body.getInt() == crc(body);
    Map<Key, Entry> logs = new HashMap<>();
    while (hasBody && body.hasRemaining()) {
      logs.put(
          new Key(new Uuid(body.getLong(), body.getLong()), body.getInt()),
          new Entry(body.getLong(), body.getLong(), body.getLong(), body.getInt()));
    }
    boolean isClean = header.position(Integer.BYTES + 1).get() != 0;
    Run run = new Run(StandardCharsets.US_ASCII.decode(header).toString().trim(), isClean);
    return new Checkpoint(hasHeader ? run : Run.UNKNOWN, logs, !hasHeader || !hasBody);
  }

  /** Durably and atomically replaces the checkpoint of a log directory. */
  public static void write(Path directory, Run run, Map<Key, Entry> logs) throws IOException {
    ByteBuffer file = ByteBuffer.allocate(HEADER_BYTES + Integer.BYTES + ENTRY_BYTES * logs.size());
    ByteBuffer body = file.put(header(run)).slice().putInt(0);
    logs.forEach((key, entry) ->
        body.putLong(key.topicId.getMostSignificantBits())
            .putLong(key.topicId.getLeastSignificantBits())
            .putInt(key.partition)
            .putLong(entry.recoveryPoint)
            .putLong(entry.manifestNumber)
            .putLong(entry.highWatermark)
            .putInt(entry.highWatermarkEpoch));
    body.putInt(0, crc(body));
    AtomicFileWriter.write(directory.resolve(NAME), file.array());
  }

  /** Durably replaces only the header. */
  static void writeHeader(Path directory, Run run) throws IOException {
    try (FileChannel channel =
        FileChannel.open(directory.resolve(NAME), StandardOpenOption.WRITE)) {
      LogFiles.writeFully(channel, header(run));
      channel.force(false);
    } catch (NoSuchFileException missing) {
      write(directory, run, Map.of());
    }
  }

  private static ByteBuffer header(Run run) {
    ByteBuffer header =
        ByteBuffer.allocate(HEADER_BYTES)
            .putInt(0)
            .put(VERSION)
            .put((byte) (run.isClean ? 1 : 0))
            .put(Arrays.copyOf(run.cacheId.getBytes(StandardCharsets.US_ASCII), CACHE_ID_BYTES));
    return header.putInt(0, crc(header)).flip();
  }

  private static int crc(ByteBuffer part) {
    CRC32C crc = new CRC32C();
    crc.update(part.slice(Integer.BYTES, part.limit() - Integer.BYTES));
    return (int) crc.getValue();
  }

  /** Returns the state with which a tool opens a log of a directory, without the metadata. */
  public OpenState openState(Key key, Path directory) {
    Entry entry = logs.getOrDefault(key, Entry.NONE);
    return new OpenState(
        entry.recoveryPoint,
        entry.manifestNumber,
        lastRun.isClean && logs.containsKey(key),
        lastRun.mayHaveLostUnflushed(PageCache.id(directory)),
        -1);
  }
}
