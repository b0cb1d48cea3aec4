package io.milena.network.protocol;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.network.handler.MalformedFrameException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.RequestHeader;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class MessageCodecTest {

  private static final long HEAP_BYTES = 1 << 30;

  private final long seed = Seeds.single();
  private final Random random = new Random(seed);

  /** The number of long lists that the current random message may still get. */
  private int longLists;

  private static RequestHeader header(ApiMessage request, int version) {
    return new RequestHeader(ApiKeys.forId(request.apiKey()), (short) version, "test", 1);
  }

  private static ByteBuffer encode(ApiMessage message, int version) {
    return MessageUtil.toByteBufferAccessor(message, (short) version).buffer();
  }

  private static DecodedRequest decode(ApiMessage request, int version) throws Exception {
    return MessageCodec.body(header(request, version), encode(request, version), HEAP_BYTES);
  }

  @Test
  @Tag("slow")
  @Seeded
  void decodesEveryVersionOfEveryMessageAsKafkaDoes() throws Exception {
    for (ApiKeys api : ApiKeys.brokerApis()) {
      for (short version : api.allVersions()) {
        for (int round = 0; round < 4; round++) {
          ByteBuffer bytes = randomMessage(api.messageType.requestSchemas()[version], round);
          ApiMessage expected = api.messageType.newRequest();
          expected.read(new ByteBufferAccessor(bytes.duplicate()), version);
          assertThat(MessageCodec.body(header(expected, version), bytes, HEAP_BYTES).body())
              .as("%s v%d, seed %d", api, version, seed)
              .isEqualTo(expected);
          assertThat(bytes.hasRemaining()).isFalse();

          bytes = randomMessage(api.messageType.responseSchemas()[version], round);
          expected = api.messageType.newResponse();
          expected.read(new ByteBufferAccessor(bytes.duplicate()), version);
          assertThat(MessageCodec.response(api, version, bytes))
              .as("%s v%d, seed %d", api, version, seed)
              .isEqualTo(expected);
        }
      }
    }
  }

  private ByteBuffer randomMessage(Schema schema, int longListCount) {
    longLists = longListCount;
    Struct message = new Struct(schema);
    fill(message);
    ByteBuffer bytes = ByteBuffer.allocate(message.sizeOf());
    message.writeTo(bytes);
    return bytes.flip();
  }

  private Struct fill(Struct struct) {
    for (BoundField field : struct.schema().fields()) {
      struct.set(field, randomValue(field.def.type));
    }
    return struct;
  }

  private Object randomValue(Type type) {
    if (type.isNullable() && random.nextInt(4) == 0) {
      return null;
    } else if (type instanceof Schema schema) {
      return fill(new Struct(schema));
    } else if (type instanceof TaggedFields tagged) {
      TreeMap<Integer, Object> values = new TreeMap<>();
      tagged.fields().forEach((tag, field) -> values.put(tag, randomValue(field.type)));
      values.values().removeIf(value -> value == null || random.nextBoolean());
      if (random.nextInt(4) == 0) {
        values.put(77, new RawTaggedField(77, new byte[3]));
      }
      return values;
    } else if (type.isArray()) {
      int size = longLists > 0 && random.nextBoolean() && longLists-- > 0 ? 40 : random.nextInt(3);
      Type entry = type.arrayElementType().orElseThrow();
      return Stream.generate(() -> randomValue(entry)).limit(size).toArray();
    }
    return switch (type.toString().replaceAll("COMPACT_|NULLABLE_", "")) {
      case "BOOLEAN" -> random.nextBoolean();
      case "INT8" -> (byte) random.nextInt();
      case "INT16" -> (short) random.nextInt();
      case "UINT16" -> random.nextInt(1 << 16);
      case "INT32" -> random.nextInt();
      case "INT64" -> random.nextLong();
      case "FLOAT64" -> random.nextDouble();
      case "UUID" -> new Uuid(random.nextLong(), random.nextLong());
      case "STRING" -> "\u00e9".repeat(random.nextInt(100)) + random.nextInt();
      case "BYTES" -> ByteBuffer.allocate(random.nextInt(200));
      default -> MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[1]));
    };
  }

  @Test
  void rejectsThousandsOfEqualKeysWithAnErrorResponse() throws Exception {
    int topics = 20_000;
    ByteBuffer bytes = ByteBuffer.allocate(9 + 17 * topics).putInt(topics);
    for (int i = 0; i < topics; i++) {
      bytes.putShort((short) 1).put((byte) 'a').putInt(1).putShort((short) 1).putLong(0);
    }
    RequestHeader header = header(new CreateTopicsRequestData(), 2);
    DecodedRequest decoded = MessageCodec.body(header, bytes.rewind(), HEAP_BYTES);
    assertThat(decoded.rejection()).hasMessageContaining("more than 8 entries for the same");
    var response =
        (CreateTopicsResponseData) ErrorResponses.of(header, decoded.body(), decoded.rejection());
    assertThat(response.topics().find("a").errorCode()).isEqualTo(Errors.INVALID_REQUEST.code());
  }

  @Test
  void topicMayBeRepeatedForEachOfItsPartitions() throws Exception {
    assertThat(decode(commit(IntStream.range(0, 100)), 8).rejection()).isNull();
    assertThat(decode(commit(IntStream.range(0, 80).map(i -> i % 10)), 8).rejection()).isNull();
    assertThat(decode(commit(IntStream.range(0, 81).map(i -> i % 10)), 8).rejection())
        .hasMessageContaining("partitionIndex=0");
  }

  private static OffsetCommitRequestData commit(IntStream partitions) {
    return new OffsetCommitRequestData()
        .setTopics(
            partitions
                .mapToObj(index -> new OffsetCommitRequestPartition().setPartitionIndex(index))
                .map(one -> new OffsetCommitRequestTopic().setName("t").setPartitions(List.of(one)))
                .toList());
  }

  @Test
  void rejectsInvalidUtf8AndEchoesItWithoutGrowing() throws Exception {
    var request = new DescribeGroupsRequestData().setGroups(List.of("a" + "~".repeat(30_000)));
    String bytes = ISO_8859_1.decode(encode(request, 0)).toString().replace('~', '\u00ff');
    RequestHeader header = header(request, 0);
    DecodedRequest decoded = MessageCodec.body(header, ISO_8859_1.encode(bytes), HEAP_BYTES);
    assertThat(decoded.rejection()).hasMessageContaining("not valid UTF-8");
    var response =
        (DescribeGroupsResponseData) ErrorResponses.of(header, decoded.body(), decoded.rejection());
    assertThat(response.groups().getFirst().groupId()).isEqualTo("a" + "?".repeat(30_000));
  }

  @Test
  void invalidUtf8NeedsLessHeapThanTheEstimate() throws Exception {
    var request = new DescribeGroupsRequestData().setGroups(Collections.nCopies(50_000, "~"));
    String text = ISO_8859_1.decode(encode(request, 0)).toString().replace('~', '\u00ff');
    ByteBuffer bytes = ISO_8859_1.encode(text);
    decode(new DescribeGroupsRequestData(), 0); // This loads the classes.
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();

    DecodedRequest decoded = MessageCodec.body(header(request, 0), bytes, HEAP_BYTES);

    assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(decoded.heapBytes());
    assertThat(decoded.rejection()).hasMessageContaining("not valid UTF-8");
  }

  @Test
  void acceptsTheReplacementCharacter() throws Exception {
    assertThat(decode(new JoinGroupRequestData().setGroupId("\uFFFD"), 9).rejection()).isNull();
  }

  @Test
  void limitsNamesInBytesAndAdmitsTheNamesDerivedFromThem() throws Exception {
    String longest = "\u00e9".repeat(RequestRules.NAME_BYTES_MAX / 2);
    var join =
        new JoinGroupRequestData().setGroupId(longest).setMemberId(longest + "-" + new Uuid(1, 1));
    assertThat(decode(join, 9).rejection()).isNull();
    assertThat(decode(join.setGroupId(longest + "x"), 9).rejection())
        .hasMessageStartingWith("The field groupId has 1025 bytes, and the limit is 1024");
    var header = new RequestHeader(ApiKeys.JOIN_GROUP, (short) 9, longest + "x", 1);
    assertThat(MessageCodec.body(header, encode(new JoinGroupRequestData(), 9)).rejection())
        .hasMessageContaining("clientId");
  }

  @Test
  void rejectsRequestThatNeedsTooMuchHeapBeforeDecodingIt() throws Exception {
    var request = new DescribeGroupsRequestData().setGroups(Collections.nCopies(10_000, ""));
    DecodedRequest decoded = MessageCodec.body(header(request, 5), encode(request, 5), 1 << 20);
    assertThat(decoded.rejection()).hasMessageContaining("this node allows 1 MiB");
    assertThat(((DescribeGroupsRequestData) decoded.body()).groups()).hasSize(32);
  }

  @Test
  void recordsNeedNoHeap() throws Exception {
    var records = MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[50_000]));
    var partitions = List.of(new PartitionProduceData().setRecords(records));
    var produce = new ProduceRequestData();
    produce.topicData().add(new TopicProduceData().setName("t").setPartitionData(partitions));
    assertThat(decode(produce, 9).heapBytes()).isLessThan(1_000);
  }

  @Test
  void rejectsHeaderWithManyTaggedFields() {
    ByteBuffer frame = ByteBuffer.allocate(1_000).putShort(ApiKeys.API_VERSIONS.id);
    frame.putShort((short) 3).putInt(1).putShort((short) -1).put((byte) 127);
    assertThatThrownBy(() -> MessageCodec.header(frame.rewind()))
        .isInstanceOf(MalformedFrameException.class)
        .hasMessageContaining("127 tagged fields");
  }
}
