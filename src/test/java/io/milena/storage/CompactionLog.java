package io.milena.storage;

import io.milena.storage.batch.LogConfig;
import io.milena.storage.compaction.AbortedTransactions;
import io.milena.storage.compaction.CompactionPlanner;
import io.milena.storage.compaction.CompactionSource;
import io.milena.storage.producer.ProducerStates;
import io.milena.storage.segment.CompletedTransaction;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.TransactionIndex;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.FileRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/**
 * A log for compaction tests that writes segment files directly and tracks their expected contents.
 */
public final class CompactionLog {

  /** A record as read back: the key may be empty in control records only. */
  public record Stored(long offset, String key, @Nullable String value) {}

  public final Path directory;
  public final ProducerStates producers = new ProducerStates(0);
  public final List<Stored> written = new ArrayList<>();
  public final Set<Long> abortedOffsets = new HashSet<>();
  private final Map<Long, List<Long>> openOffsets = new TreeMap<>();
  private long baseOffset;
  private @Nullable TransactionIndex index;

  public CompactionLog(Path directory) throws IOException {
    this.directory = directory;
    Files.createFile(log(0));
  }

  private Path log(long base) {
    return LogFiles.file(directory, base, LogFiles.LOG);
  }

  public long endOffset() {
    return producers.endOffset();
  }

  /** Appends a batch that was built at {@link #endOffset()}. */
  public void append(MemoryRecords records) throws IOException {
    Files.write(log(baseOffset), Batches.copyOf(records), StandardOpenOption.APPEND);
    for (RecordBatch batch : records.batches()) {
      if (!batch.isControlBatch()) {
        for (Record record : batch) {
          written.add(stored(record));
          if (batch.isTransactional()) {
            openOffsets
                .computeIfAbsent(batch.producerId(), _ -> new ArrayList<>())
                .add(record.offset());
          }
        }
      }
    }
    CompletedTransaction completed = producers.update(records.buffer(), 0);
    if (completed != null) {
      List<Long> offsets = openOffsets.remove(completed.producerId());
      if (completed.aborted()) {
        abortedOffsets.addAll(offsets == null ? List.of() : offsets);
        if (index == null) {
          index =
              TransactionIndex.create(
                  LogFiles.file(directory, baseOffset, LogFiles.TRANSACTION_INDEX));
        }
        index.append(
            new TransactionIndex.Entry(
                completed.producerId(),
                completed.firstOffset(),
                completed.lastOffset(),
                producers.lastStableOffset(completed)));
      }
      producers.complete(completed);
    }
  }

  public void roll() throws IOException {
    if (endOffset() > baseOffset) {
      close();
      baseOffset = endOffset();
      Files.createFile(log(baseOffset));
    }
  }

  public void close() throws IOException {
    if (index != null) {
      index.close();
      index = null;
    }
  }

  public long lastStableOffset() {
    return producers.firstUndecidedOffset().orElse(endOffset());
  }

  /** Reads all entries of a transaction index. */
  public static List<TransactionIndex.Entry> abortedIn(Path file) throws IOException {
    List<TransactionIndex.Entry> entries = new ArrayList<>();
    try (TransactionIndex index = TransactionIndex.open(file)) {
      index.collect(0, Long.MAX_VALUE, entries);
    }
    return entries;
  }

  /** Reads the transaction indexes of all segments. */
  public static AbortedTransactions aborted(Path directory) throws IOException {
    List<TransactionIndex.Entry> entries = new ArrayList<>();
    for (Path log : logFiles(directory)) {
      long baseOffset = LogFiles.offsetOf(log.getFileName().toString());
      Path index = LogFiles.file(directory, baseOffset, LogFiles.TRANSACTION_INDEX);
      if (Files.exists(index)) {
        entries.addAll(abortedIn(index));
      }
    }
    entries.sort(Comparator.comparingLong(TransactionIndex.Entry::firstOffset));
    return (start, end) ->
        entries.stream()
            .filter(each -> each.lastOffset() >= start && each.firstOffset() < end)
            .toList();
  }

  public static CompactionPlanner.Log describe(
      Path directory, LogConfig config, long lastStableOffset, long checkpoint) throws IOException {
    List<CompactionSource> segments = new ArrayList<>();
    for (Path file : logFiles(directory)) {
      segments.add(
          new CompactionSource(
              LogFiles.offsetOf(file.getFileName().toString()),
              file,
              (int) Files.size(file),
              0,
              0));
    }
    return new CompactionPlanner.Log(
        new TopicPartition("t", 0), config, segments, 0, lastStableOffset, checkpoint);
  }

  public static List<Path> logFiles(Path directory) throws IOException {
    List<Path> files = new ArrayList<>();
    try (DirectoryStream<Path> stream = Files.newDirectoryStream(directory, "*" + LogFiles.LOG)) {
      stream.forEach(files::add);
    }
    files.sort(null);
    return files;
  }

  /**
   * Returns all batches of a directory in order. Asserts that each is valid and in the right
   * segment, and that offsets ascend.
   */
  public static List<RecordBatch> batches(Path directory) throws IOException {
    List<RecordBatch> batches = new ArrayList<>();
    long nextOffset = 0;
    for (Path file : logFiles(directory)) {
      long base = LogFiles.offsetOf(file.getFileName().toString());
      if (base < nextOffset) {
        throw new AssertionError(
            file + " overlaps the segment before, which ends at " + nextOffset);
      }
      byte[] bytes = Files.readAllBytes(file);
      int parsed = 0;
      for (RecordBatch batch : MemoryRecords.readableRecords(ByteBuffer.wrap(bytes)).batches()) {
        batch.ensureValid();
        if (batch.baseOffset() < nextOffset || batch.baseOffset() < base) {
          throw new AssertionError(
              file + ": offset " + batch.baseOffset() + " after " + nextOffset);
        }
        nextOffset = batch.nextOffset();
        parsed += batch.sizeInBytes();
        batches.add(batch);
      }
      if (parsed != bytes.length) {
        throw new AssertionError(file + " has " + (bytes.length - parsed) + " stray bytes");
      }
      checkIndex(file, base);
    }
    return batches;
  }

  private static void checkIndex(Path file, long base) throws IOException {
    Path indexFile = file.resolveSibling(LogFiles.prefix(base) + LogFiles.OFFSET_INDEX);
    if (!Files.exists(indexFile)) {
      return;
    }
    ByteBuffer index = ByteBuffer.wrap(Files.readAllBytes(indexFile));
    try (FileRecords records = FileRecords.open(file.toFile(), false)) {
      for (int i = 0; index.hasRemaining(); i++) {
        long lastOffset = base + index.getInt();
        RecordBatch batch = records.batchesFrom(index.getInt()).iterator().next();
        if (batch.lastOffset() != lastOffset) {
          throw new AssertionError(indexFile + ": entry " + i + " points to " + batch);
        }
      }
    }
  }

  public static List<Stored> records(Path directory) throws IOException {
    List<Stored> records = new ArrayList<>();
    for (RecordBatch batch : batches(directory)) {
      if (!batch.isControlBatch()) {
        batch.forEach(record -> records.add(stored(record)));
      }
    }
    return records;
  }

  /** Returns the newest value of each key, excluding deleted keys and aborted records. */
  public static Map<String, String> table(List<Stored> records, Set<Long> aborted) {
    Map<String, String> table = new TreeMap<>();
    for (Stored record : records) {
      if (aborted.contains(record.offset())) {
        continue;
      }
      String value = record.value();
      if (value == null) {
        table.remove(record.key());
      } else {
        table.put(record.key(), value);
      }
    }
    return table;
  }

  private static Stored stored(Record record) {
    return new Stored(
        record.offset(),
        java.util.Objects.requireNonNull(text(record.key())),
        record.hasValue() ? text(record.value()) : null);
  }

  private static String text(ByteBuffer buffer) {
    return StandardCharsets.UTF_8.decode(buffer).toString();
  }
}
