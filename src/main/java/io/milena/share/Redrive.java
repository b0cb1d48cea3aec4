package io.milena.share;

import io.milena.common.protocol.KeyedLists;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/**
 * The format in which dead letters are appended to their source topic again, for only the share
 * group in which they failed.
 *
 * <p>Each copy has a header that names the group. Most groups never decode records, so the batch is
 * also marked in its own header: it has no producer ID, but a special base sequence, which Kafka's
 * protocol ignores in that case. The record header has no effect in any other batch. A worker that
 * forwards the headers of a job to another topic therefore hides nothing from that topic's groups.
 */
public final class Redrive {

  /** The header whose value is the ID of the only share group that receives the record. */
  public static final String GROUP_HEADER = "__dlq.redrive.group";

  /** The last Produce version that identifies topics by name. */
  public static final short PRODUCE_VERSION = 12;

  /** The ASCII characters "RDRV". */
  private static final int BASE_SEQUENCE = 0x52445256;

  /** A larger job probably fitted into its topic only because it was compressed. */
  private static final int UNCOMPRESSED_BYTES_MAX = 1024 * 1024;

  private Redrive() {}

  /** Returns whether a batch with these header fields contains redriven records. */
  public static boolean isMarked(long producerId, int baseSequence) {
    return baseSequence == BASE_SEQUENCE && producerId == RecordBatch.NO_PRODUCER_ID;
  }

  /** Returns whether a group must skip a record of a marked batch. Its filter does not apply. */
  public static boolean isForOtherGroup(Header[] headers, String groupId) {
    for (Header header : headers) {
      if (header.key().equals(GROUP_HEADER)) {
        return !Arrays.equals(header.value(), Utils.utf8(groupId));
      }
    }
    return false;
  }

  /**
   * Returns a batch that is not idempotent, so that a retry may duplicate it.
   *
   * @param isMarked whether the copies are for one share group
   */
  public static MemoryRecords batchOf(List<SimpleRecord> copies, boolean isMarked) {
    return MemoryRecords.withIdempotentRecords(
        DefaultRecordBatch.sizeInBytes(copies) > UNCOMPRESSED_BYTES_MAX
            ? Compression.gzip().build()
            : Compression.NONE,
        RecordBatch.NO_PRODUCER_ID,
        RecordBatch.NO_PRODUCER_EPOCH,
        isMarked ? BASE_SEQUENCE : RecordBatch.NO_SEQUENCE,
        copies.toArray(SimpleRecord[]::new));
  }

  /** Returns a request that produces a batch with {@code acks=all}, in {@link #PRODUCE_VERSION}. */
  public static ProduceRequestData request(
      TopicPartition partition, MemoryRecords batch, int timeoutMs) {
    ProduceRequestData request =
        new ProduceRequestData().setAcks((short) -1).setTimeoutMs(timeoutMs);
    KeyedLists.add(
        request.topicData(),
        new ProduceRequestData.TopicProduceData()
            .setName(partition.topic())
            .setPartitionData(
                List.of(
                    new ProduceRequestData.PartitionProduceData()
                        .setIndex(partition.partition())
                        .setRecords(batch))));
    return request;
  }

  /**
   * Returns the base offset in the response to a {@link #request}.
   *
   * @throws org.apache.kafka.common.errors.ApiException if the batch was rejected
   */
  public static long baseOffset(ProduceResponseData response) {
    var result = response.responses().iterator().next().partitionResponses().getFirst();
    if (result.errorCode() != Errors.NONE.code()) {
      throw Errors.forCode(result.errorCode()).exception(result.errorMessage());
    }
    return result.baseOffset();
  }
}
