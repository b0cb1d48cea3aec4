package io.milena.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.ReplicaSetImage;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** In these tests, node 1 has been restarted and node 2 is about to shut down. */
class ShutdownIsrCheckTest {

  private final SharedMetadata metadata = new SharedMetadata();
  private final ShutdownIsrCheck isrCheck = new ShutdownIsrCheck(2, metadata);

  @BeforeEach
  void startThree() {
    for (int node = 1; node <= 3; node++) {
      metadata.start(new MemberIdentity(node, new Uuid(node, 1)));
    }
    metadata.subscribe(isrCheck);
  }

  private void restartOne() {
    metadata.fence(1);
    metadata.start(new MemberIdentity(1, new Uuid(1, 2)));
  }

  private CompletableFuture<Void> whenReady() {
    return isrCheck.whenReady().toCompletableFuture();
  }

  private void joins(int setId, Integer... isr) {
    ReplicaSetImage set = metadata.set(setId);
    metadata.submit(
        new MetadataCommand.ChangeInSyncReplicas(
            setId,
            set.leader(),
            metadata.nodeEpoch(set.leader()),
            set.leaderEpoch(),
            set.partitionEpoch(),
            List.of(isr).stream()
                .map(node -> new MetadataCommand.InSyncReplica(node, metadata.nodeEpoch(node)))
                .toList()));
    assertThat(metadata.set(setId).isr()).containsExactlyInAnyOrder(isr);
  }

  @Test
  void waitsForTheReplicaThatWasRestartedBefore() {
    int set = metadata.createTopic("t", 1, 2, 3);
    restartOne();
    CompletableFuture<Void> ready = whenReady();
    assertThat(ready).isNotDone();
    joins(set, 2, 3, 1);
    assertThat(ready).isDone();
  }

  @Test
  void lastInSyncReplicaOfTwoWaitsForTheOther() {
    int set = metadata.createTopic("t", 1, 2);
    restartOne();
    CompletableFuture<Void> ready = whenReady();
    assertThat(ready).isNotDone();
    joins(set, 2, 1);
    assertThat(ready).as("only one of two replicas can remain without this node").isDone();
  }

  @Test
  void doesNotWaitForStoppedNodes() {
    metadata.createTopic("t", 1, 2, 3);
    metadata.fence(1);
    assertThat(whenReady()).isDone();
  }

  @Test
  void stopsWaitingForNodeThatIsAlsoShuttingDown() {
    metadata.createTopic("t", 1, 2, 3);
    restartOne();
    CompletableFuture<Void> ready = whenReady();
    metadata.beginShutdown(1);
    assertThat(ready).isDone();
  }

  @Test
  void ignoresSetsOfOtherNodesAndSetsWithSufficientIsr() {
    metadata.createTopic("t", 1, 3);
    metadata.start(new MemberIdentity(4, new Uuid(4, 1)));
    metadata.start(new MemberIdentity(5, new Uuid(5, 1)));
    metadata.createTopic("u", 1, 2, 3, 4, 5);
    restartOne();
    assertThat(whenReady()).isDone();
  }

  @Test
  void waitsOnlyForTopicWithHigherMinIsr() {
    metadata.start(new MemberIdentity(4, new Uuid(4, 1)));
    metadata.start(new MemberIdentity(5, new Uuid(5, 1)));
    metadata.createTopic("t", 1, 2, 3, 4, 5);
    metadata.createTopic("u", 1, 2, 3, 4, 5);
    metadata.submit(
        new MetadataCommand.AlterConfigs(
            List.of(
                new MetadataCommand.ConfigChanges(
                    new ConfigResource(ConfigResource.Type.TOPIC, "u"),
                    List.of(
                        new MetadataCommand.ConfigChange(
                            "min.insync.replicas",
                            MetadataCommand.ConfigChange.Operation.SET,
                            Optional.of("4"))),
                    false)),
            false));
    restartOne();
    CompletableFuture<Void> ready = whenReady();
    assertThat(ready).isNotDone();
    joins(metadata.image().topic("u").partitions().getFirst().replicaSetId(), 1, 2, 3, 4, 5);
    assertThat(ready).isDone();
  }
}
