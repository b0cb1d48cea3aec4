package io.milena.metadata.actor;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.TestInbox;
import io.milena.metadata.DecisionContext;
import io.milena.metadata.MetadataFixture;
import io.milena.metadata.actor.MetadataQuorum.Request;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.MetadataReplay;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class MetadataLeadershipTest {

  @Test
  void commandThatWouldWriteAnInvalidReplicaSetIsRejectedAlone() {
    MetadataFixture cluster = MetadataFixture.withNodes(2);
    cluster.create(MetadataFixture.topic("t", Map.of(0, List.of(0, 1))));
    // Fencing node 1 rewrites the set, whose leader is now fenced.
    MetadataImage image =
        MetadataReplay.replay(cluster.image(), new MetadataRecord.NodeChanged(0, true, false));
    long nodeEpoch = image.nodes().get(1).nodeEpoch();
    TestInbox<MetadataQuorum.Outcome> caller = TestInbox.create();
    var fence =
        new Request(
            new MetadataCommand.FenceNode(1, nodeEpoch),
            new ReplyTarget.Local(caller.getRef(), 0),
            0);
    var other =
        new Request(
            new MetadataCommand.AllocateProducerIds(1, nodeEpoch), ReplyTarget.NoReply.INSTANCE, 0);
    var leadership =
        new MetadataLeadership(
            new DecisionContext(Map.of(), Uuid::randomUuid),
            (_, _, _) -> {},
            (_, _) -> {},
            _ -> {});
    leadership.begin(1, image);

    MetadataLeadership.Batch batch =
        leadership.decide(new ArrayDeque<>(List.of(other, fence, other)));

    assertThat(caller.getAllReceived())
        .singleElement()
        .asString()
        .contains("rejected FenceNode", "leader is fenced");
    assertThat(batch.responses()).hasSize(2);
    assertThat(batch.records())
        .hasSize(2)
        .hasOnlyElementsOfType(MetadataRecord.ProducerIdsAllocated.class);
    assertThat(batch.image().canLead(1)).isTrue();
  }
}
