package io.milena.link.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.Test;

class GroupAdminTest {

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
  void aKnownGroupIsReadWhileItsCoordinatorIsMoving() {
    for (boolean isListed : List.of(true, false)) {
      assertThat(
              new GroupAdmin(new Cluster(isListed, 5))
                  .read(_ -> true, Set.of("g"))
                  .get("g")
                  .offsets())
          .containsValue(new OffsetAndMetadata(5));
    }
    assertThat(
            new GroupAdmin(new Cluster(false, -1)).read(_ -> true, Set.of("g")).get("g").offsets())
        .isEmpty();
  }
}
