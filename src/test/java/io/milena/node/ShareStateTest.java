package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.broker.monitor.share.SkipCounts;
import io.milena.share.SharePartitionKey;
import io.milena.share.service.ShareService;
import io.milena.share.state.DeliveryState;
import io.milena.share.state.LogHistory;
import io.milena.share.state.ShareState;
import io.milena.share.state.ShareStateStore;
import io.milena.share.state.ShareStateSummary;
import io.milena.share.state.ShareStateWriter;
import io.milena.share.state.StateRange;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.FencedLeaderEpochException;
import org.apache.kafka.common.errors.FencedStateEpochException;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.internals.Topic;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the share state store from both nodes of a cluster, so that every call is also remote. */
class ShareStateTest {

  private static final List<StateRange> RANGES =
      List.of(
          new StateRange(7, 7, DeliveryState.AVAILABLE, 2, 1234),
          new StateRange(8, 9, DeliveryState.ACKNOWLEDGED, 1, 0));

  private static final SkipCounts SKIPPED = new SkipCounts(1, 2, 3, 4);

  @TempDir Path directory;

  @Test
  void stateIsSharedFencedAndRemovedWithItsTopic() throws Exception {
    String partitions = "share.coordinator.state.topic.num.partitions";
    try (TestNode first = TestNode.start(directory.resolve("1"), Map.of(partitions, "1"));
        TestNode second =
            TestNode.start(
                directory.resolve("2"),
                Map.of(partitions, "1", "milena.cluster.join", first.bootstrap()));
        Admin admin = first.admin()) {
      NewTopic topic = new NewTopic("jobs", 2, (short) 1).configs(Map.of("durability", "fsync"));
      Uuid topicId = admin.createTopics(List.of(topic)).topicId("jobs").get();
      Await.until(() -> first.knows("jobs") && second.knows("jobs"), "the topic");
      ShareStateStore one = first.node().service(ShareService.class).state();
      ShareStateStore other = second.node().service(ShareService.class).state();
      SharePartitionKey key = new SharePartitionKey("g", topicId, 0);
      assertThat(one.summary(key).get().startOffset()).isEqualTo(ShareState.NO_OFFSET);
      assertThat(first.knows(Topic.SHARE_GROUP_STATE_TOPIC_NAME)).isFalse();

      use(key, one, other);
      use(new SharePartitionKey("g", topicId, 1), other, one);

      admin.deleteTopics(List.of("jobs")).all().get();
      Await.until(() -> one.summary(key).get().stateEpoch() == -1, "the removal of the state");
    }
  }

  private static void use(SharePartitionKey key, ShareStateStore one, ShareStateStore other)
      throws Exception {
    one.initialize(key, 1, 5).get();
    other.initialize(key, 2, 99).get();
    ShareStateWriter old = one.writer(key, 0);
    assertThat(old.open(LogHistory.UNKNOWN).get()).isEqualTo(new ShareState(1, 5, List.of()));
    assertThat(other.read(key).get()).isEqualTo(new ShareState(1, 5, List.of()));
    old.write(6, RANGES, SKIPPED).get(); // The read has not fenced the writer.
    assertThat(other.read(key).get()).isEqualTo(new ShareState(1, 6, RANGES, SKIPPED));
    assertThat(other.summary(key).get()).isEqualTo(new ShareStateSummary(1, 0, 6, 2, SKIPPED));

    ShareStateWriter current = other.writer(key, 1);
    assertThat(current.open(LogHistory.UNKNOWN).get())
        .isEqualTo(new ShareState(1, 6, RANGES, SKIPPED));
    assertThatThrownBy(() -> old.write(10, List.of(), SKIPPED).get())
        .hasCauseInstanceOf(FencedLeaderEpochException.class);

    one.reset(key, 3, 0).get();
    assertThat(other.read(key).get()).isEqualTo(new ShareState(3, 0, List.of()));
    assertThatThrownBy(() -> current.write(10, List.of(), SKIPPED).get())
        .hasCauseInstanceOf(FencedStateEpochException.class);

    one.delete(key, 4).get();
    assertThatThrownBy(() -> other.initialize(key, 1, 5).get())
        .hasCauseInstanceOf(FencedStateEpochException.class);
    assertThatThrownBy(() -> other.writer(key, 1).open(LogHistory.UNKNOWN).get())
        .hasCauseInstanceOf(GroupIdNotFoundException.class);
  }
}
