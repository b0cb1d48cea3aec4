package io.milena.network;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.CRC32C;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceDataCollection;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * Builds Produce requests with arbitrary bytes as records, and responses derived from those bytes.
 */
public final class Produces {
  public static final int VERSION = 9;

  private Produces() {}

  public static byte[] frame(int correlationId, byte[] records) {
    return WireClient.frame(ApiKeys.PRODUCE, VERSION, correlationId, request(records, 1));
  }

  public static ProduceRequestData request(byte[] records, int acks) {
    TopicProduceDataCollection topics = new TopicProduceDataCollection();
    topics.add(
        new TopicProduceData()
            .setName("topic")
            .setPartitionData(
                List.of(
                    new PartitionProduceData()
                        .setIndex(0)
                        .setRecords(MemoryRecords.readableRecords(ByteBuffer.wrap(records))))));
    return new ProduceRequestData().setAcks((short) acks).setTimeoutMs(1_000).setTopicData(topics);
  }

  /** Returns the hash of the current content of the request's records. */
  public static long hashOf(ProduceRequestData request) {
    MemoryRecords records =
        (MemoryRecords) request.topicData().iterator().next().partitionData().get(0).records();
    return hash(records.buffer());
  }

  public static long hash(ByteBuffer bytes) {
    CRC32C checksum = new CRC32C();
    checksum.update(bytes.duplicate());
    return ((long) bytes.remaining() << 32) | checksum.getValue();
  }

  public static ProduceResponseData response(long baseOffset) {
    ProduceResponseData response = new ProduceResponseData();
    response
        .responses()
        .add(
            new TopicProduceResponse()
                .setName("topic")
                .setPartitionResponses(
                    List.of(new PartitionProduceResponse().setIndex(0).setBaseOffset(baseOffset))));
    return response;
  }

  public static long receiveOffset(WireClient client, int correlationId)
      throws java.io.IOException {
    return client
        .receive(ApiKeys.PRODUCE, VERSION, correlationId, new ProduceResponseData())
        .responses()
        .iterator()
        .next()
        .partitionResponses()
        .get(0)
        .baseOffset();
  }

  /** Returns a handler that responds immediately with the hash of the records. */
  public static ScriptedHandler hashing() {
    return ScriptedHandler.responding(
        ApiKeys.PRODUCE, (_, request) -> response(hashOf((ProduceRequestData) request)));
  }

  public static byte[] records(int sizeBytes, long seed) {
    byte[] bytes = new byte[sizeBytes];
    new java.util.Random(seed).nextBytes(bytes);
    return bytes;
  }
}
