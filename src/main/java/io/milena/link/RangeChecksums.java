package io.milena.link;

import io.milena.storage.batch.BatchReader;
import io.milena.storage.batch.LogRecord;
import java.nio.ByteBuffer;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.zip.CRC32C;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.Checksums;
import org.jspecify.annotations.Nullable;

/**
 * The checksums of the content of one Fetch response.
 *
 * @param byOffset the checksum of each record, or of each batch by its last offset
 * @param endOffset the exclusive end of the offsets that they cover
 */
public record RangeChecksums(NavigableMap<Long, Long> byOffset, long endOffset) {

  /** Limits the memory for a response with small, compressed records. */
  private static final int ENTRIES_MAX = 100_000;

  /** The content that must be equal in both clusters. */
  public enum Scope {
    /** The bytes of each batch. */
    BATCHES,
    /** Each record and marker, because compaction rewrites batches. */
    RECORDS,
    /** Each committed record, which is all that is written back to Kafka. */
    COMMITTED_RECORDS
  }

  /**
   * The result of a comparison.
   *
   * @param compacted the number of records that only one cluster still has
   * @param firstDifference the first offset that differs, or -1
   */
  public record Result(long compacted, long firstDifference) {}

  /**
   * Computes the checksums from an offset on.
   *
   * @throws org.apache.kafka.common.errors.CorruptRecordException if a batch is corrupt
   */
  public static RangeChecksums of(PartitionData response, long offset, Scope scope) {
    NavigableMap<Long, Long> checksums = new TreeMap<>();
    CommittedRecords committed = new CommittedRecords(response);
    long end = offset;
    for (RecordBatch batch : CommittedRecords.recordsOf(response).batches()) {
      batch.ensureValid();
      end = batch.nextOffset();
      if (batch.magic() < RecordBatch.MAGIC_VALUE_V2
          || (scope == Scope.BATCHES && batch.countOrNull() > 0)) {
        checksums.put(
            batch.lastOffset(),
            (long) batch.partitionLeaderEpoch() << Integer.SIZE | batch.checksum());
      } else if (scope == Scope.RECORDS || committed.isVisible(batch)) {
        // Kafka assigns new append times to the records that are written back.
        boolean hasTimestamp =
            scope == Scope.RECORDS || batch.timestampType() == TimestampType.CREATE_TIME;
        try (BatchReader reader = BatchReader.open(batch)) {
          while (reader.advanceTo(offset)) {
            if (checksums.size() >= ENTRIES_MAX) {
              return new RangeChecksums(checksums, reader.offset());
            }
            checksums.put(reader.offset(), checksum(reader.read(), hasTimestamp));
          }
        }
      }
    }
    return new RangeChecksums(checksums, end);
  }

  private static long checksum(LogRecord record, boolean hasTimestamp) {
    CRC32C crc = new CRC32C();
    Checksums.updateLong(crc, hasTimestamp ? record.timestamp() : 0);
    update(crc, record.key());
    update(crc, record.value());
    for (var header : record.headers()) {
      update(crc, ByteBuffer.wrap(Utils.utf8(header.key())));
      update(crc, Utils.wrapNullable(header.value()));
    }
    return crc.getValue();
  }

  private static void update(CRC32C crc, @Nullable ByteBuffer field) {
    Checksums.updateInt(crc, field == null ? -1 : field.remaining());
    if (field != null) {
      crc.update(field.duplicate());
    }
  }

  /** Compares the offsets below an end that both ranges cover. */
  public Result compare(RangeChecksums other, long end, boolean isCompacted) {
    Set<Long> offsets = new TreeSet<>(byOffset.headMap(end).keySet());
    offsets.addAll(other.byOffset.headMap(end).keySet());
    long compacted = 0;
    for (long offset : offsets) {
      Long own = byOffset.get(offset);
      Long others = other.byOffset.get(offset);
      if (isCompacted && (own == null || others == null)) {
        compacted++;
      } else if (!Objects.equals(own, others)) {
        return new Result(compacted, offset);
      }
    }
    return new Result(compacted, -1);
  }
}
