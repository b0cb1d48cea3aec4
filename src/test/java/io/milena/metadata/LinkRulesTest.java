package io.milena.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.Link;
import io.milena.metadata.image.LinkRecord;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecordCodec;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.Mirror;
import io.milena.metadata.image.Mirror.State;
import io.milena.metadata.placement.ReplicaGrowth;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LinkRulesTest {

  private static final Link LINK =
      new Link("old", "source", Map.of("ssl.key.password", "secret"), ".*", 5, 1_000);
  private static final Mirror MIRROR = Mirror.starting("old", new Uuid(1, 2), 3, 4);

  private final MetadataFixture cluster = MetadataFixture.withNodes(2);

  @BeforeEach
  void link() {
    cluster.submit(new MetadataCommand.PutLink(LINK));
    cluster.submit(new MetadataCommand.CreateMirror(MetadataFixture.topic("t", 1, 2), MIRROR));
  }

  private Errors change(Mirror next, long highestProducerId) {
    return cluster
        .submit(
            new MetadataCommand.ChangeMirrors(
                List.of(
                    new MetadataCommand.MirrorChange(
                        cluster.image().topic("t").id(), Optional.of(MIRROR), next)),
                highestProducerId))
        .error();
  }

  @Test
  void aSnapshotRestoresTheLinksAndReconfiguresTheirTopics() {
    change(
        MIRROR
            .switchedAt(List.of(1L << 40))
            .promoted(9, List.of(1L, 2L))
            .in(State.PROMOTED, "reason"),
        -1);
    Uuid id = cluster.image().topic("t").id();
    cluster.submit(
        new MetadataCommand.RecordCopiedOffsets(
            List.of(new LinkRecord.OffsetsCopied(id, "g", List.of(1L, 0xFFFFFFFFL)))));
    MetadataImage restored =
        MetadataRecordCodec.decodeImage(MetadataRecordCodec.encodeImage(cluster.image()));
    assertThat(restored.topics().links()).isEqualTo(cluster.image().topics().links());
    assertThat(MetadataReplay.everything(restored).configs())
        .contains(MetadataReplay.topicResource("t"));
    assertThat(restored.topics().links().copiedOffsets(id)).containsOnlyKeys("g");
    assertThat(restored.toString()).doesNotContain("secret");
  }

  @Test
  void aStaleChangeIsRejected() {
    int epoch = cluster.setOf("t", 0).leaderEpoch();
    assertThat(change(MIRROR.in(State.FAILING_OVER), -1)).isEqualTo(Errors.NONE);
    assertThat(change(MIRROR.in(State.STOPPED), -1)).isEqualTo(Errors.INVALID_REQUEST);
    assertThat(cluster.setOf("t", 0).leaderEpoch()).isEqualTo(epoch + 1);
  }

  @Test
  void epochsAndProducerIdsRiseAboveThoseOfTheSource() {
    for (int epoch : List.of(450, 500, 7, Integer.MAX_VALUE)) {
      cluster.submit(new MetadataCommand.RaiseLeaderEpoch(cluster.setOf("t", 0).id(), epoch));
    }
    assertThat(cluster.setOf("t", 0).leaderEpoch()).isEqualTo(500);
    change(MIRROR.in(State.PROMOTING), -1);
    var promotion =
        new MetadataCommand.MirrorChange(
            cluster.image().topic("t").id(),
            Optional.of(MIRROR.in(State.PROMOTING)),
            MIRROR.promoted(0, List.of()));
    cluster.submit(new MetadataCommand.ChangeMirrors(List.of(promotion), 1L << 55));
    assertThat(cluster.setOf("t", 0).leaderEpoch()).isEqualTo(501);
    assertThat(cluster.image().next().producerId()).isGreaterThan(1L << 55);
  }

  @Test
  void aMirrorGrowsToTheDefaultReplicationFactor() {
    cluster.start(2, Optional.empty());
    assertThat(new ReplicaGrowth(cluster.image(), 1).lackingOfGrowingTopics()).isEmpty();

    MetadataFixture small = MetadataFixture.withNodes(2, Map.of("default.replication.factor", "3"));
    small.submit(new MetadataCommand.PutLink(LINK));
    small.submit(new MetadataCommand.CreateMirror(MetadataFixture.topic("t", 1, 2), MIRROR));
    small.start(2, Optional.empty());

    ReplicaGrowth growth = new ReplicaGrowth(small.image(), 3);
    assertThat(growth.lackingOfGrowingTopics())
        .singleElement()
        .satisfies(
            it -> assertThat(growth.grown(it, _ -> true)).containsExactlyInAnyOrder(0, 1, 2));
  }

  @Test
  void anOrdinaryTopicIsNeverTakenOver() {
    cluster.create(MetadataFixture.topic("own", 1, 1));
    assertThat(
            cluster
                .submit(
                    new MetadataCommand.CreateMirror(MetadataFixture.topic("own", 2, 1), MIRROR))
                .error())
        .isEqualTo(Errors.TOPIC_ALREADY_EXISTS);
  }

  @Test
  void aTopicThatWasPromotedMeanwhileIsNotDeletedWithItsLink() {
    change(MIRROR.promoted(0, List.of()), -1);
    cluster.submit(new MetadataCommand.DeleteLink("old", List.of(cluster.image().topic("t").id())));
    assertThat(cluster.image().topics().links().byName()).isEmpty();
    assertThat(cluster.image().topic("t")).isNotNull();
  }

  @Test
  void aReadOnlyMirrorOfTheSchemasIsDeletedWithItsLink() {
    cluster.submit(
        new MetadataCommand.CreateMirror(MetadataFixture.topic("_schemas", 1, 2), MIRROR));
    var mirrors = List.of(cluster.image().topic("t").id(), cluster.image().topic("_schemas").id());
    cluster.submit(new MetadataCommand.DeleteLink("old", mirrors));
    assertThat(cluster.image().topicsByName()).isEmpty();
  }

  @Test
  void theSchemasOfAPromotedTopicOutliveTheLink() {
    cluster.submit(
        new MetadataCommand.CreateMirror(MetadataFixture.topic("_schemas", 1, 2), MIRROR));
    change(MIRROR.promoted(0, List.of()), -1);

    var reply =
        cluster.submit(
            new MetadataCommand.DeleteLink("old", List.of(cluster.image().topic("_schemas").id())));

    assertThat(reply.message()).contains("link promote --topics _schemas");
    assertThat(cluster.image().topicsByName()).containsOnlyKeys("t", "_schemas");
  }
}
