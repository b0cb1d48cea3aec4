package io.milena.link.control;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.link.NotReadyException;
import io.milena.link.client.Brokers;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.Test;

class OffsetCopierTest {
  private static final Map<TopicPartition, Long> ENDS = Map.of(new TopicPartition("t", 0), 9L);

  /** A cluster with one group, whose offset is -1 if the group was deleted. */
  private record Cluster(boolean listsGroup, long offset) implements Brokers {
    @Override
    public List<Integer> ids() {
      return List.of(0);
    }

    @Override
    public <T extends ApiMessage> T call(
        int broker, ApiMessage request, int oldest, int newest, Class<T> type) {
      ApiMessage response = ApiKeys.forId(request.apiKey()).messageType.newResponse();
      if (response instanceof ListGroupsResponseData listing && listsGroup) {
        listing.groups().add(new ListedGroup().setGroupId("g").setGroupState("Empty"));
      } else if (response instanceof OffsetFetchResponseData fetched) {
        var topic = new OffsetFetchResponseTopics().setName("t");
        topic.partitions().add(new OffsetFetchResponsePartitions().setCommittedOffset(offset));
        fetched
            .groups()
            .add(new OffsetFetchResponseGroup().setGroupId("g").setTopics(List.of(topic)));
      }
      return type.cast(response);
    }
  }

  @Test
  void theLastCopySkipsAnUnlistedGroupOnlyIfItWasDeleted() {
    OffsetCopier copier = new OffsetCopier();
    Cluster mirror = new Cluster(true, 3);
    copier.copy(new Cluster(true, 3), mirror, ENDS, false, new ArrayList<>());

    assertThatThrownBy(
            () -> copier.copy(new Cluster(false, 5), mirror, ENDS, true, new ArrayList<>()))
        .isInstanceOf(NotReadyException.class)
        .hasMessageContaining("group g is moving");
    copier.copy(new Cluster(false, -1), mirror, ENDS, true, new ArrayList<>());
  }
}
