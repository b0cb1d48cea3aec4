package io.milena.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

class BoundedReaderTest {
  private static final int FIELDS_MAX = 1_000;

  private static <T extends ApiMessage> T read(T request, T empty, int version) {
    ByteBuffer frame = MessageUtil.toByteBufferAccessor(request, (short) version).buffer();
    empty.read(BoundedReader.of(frame, FIELDS_MAX), (short) version);
    return empty;
  }

  @Test
  void rejectsLongListBeforeAllocatingIt() {
    var request = new DescribeGroupsRequestData().setGroups(Collections.nCopies(2_000, ""));
    for (int version : List.of(0, 5)) {
      assertThatThrownBy(() -> read(request, new DescribeGroupsRequestData(), version))
          .hasMessageContaining("collection of size 2000");
    }
  }

  @Test
  void countsTheFieldsOfListEntries() {
    var request =
        new MetadataRequestData()
            .setTopics(Collections.nCopies(900, new MetadataRequestTopic().setName("t")));
    assertThatThrownBy(() -> read(request, new MetadataRequestData(), 12))
        .hasMessageContaining("more than 1000 fields");
  }

  @Test
  void doesNotCountStringsBytesOrRecords() {
    var assignment = new SyncGroupRequestAssignment().setAssignment(new byte[50_000]);
    var sync =
        new SyncGroupRequestData()
            .setGroupId("g".repeat(5_000))
            .setAssignments(List.of(assignment));
    assertThat(read(sync, new SyncGroupRequestData(), 5)).isEqualTo(sync);

    var records = MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[50_000]));
    var produce = new ProduceRequestData();
    produce
        .topicData()
        .add(
            new TopicProduceData()
                .setName("t")
                .setPartitionData(List.of(new PartitionProduceData().setRecords(records))));
    assertThat(read(produce, new ProduceRequestData(), 9)).isEqualTo(produce);
  }
}
