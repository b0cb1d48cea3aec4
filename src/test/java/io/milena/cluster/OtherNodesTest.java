package io.milena.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class OtherNodesTest {

  private final SharedMetadata metadata = new SharedMetadata();
  private final OtherNodes others = new OtherNodes(1, metadata);

  @BeforeEach
  void startThree() {
    for (int node = 1; node <= 3; node++) {
      metadata.start(incarnation(node, 1));
    }
    metadata.subscribe(others);
  }

  private static MemberIdentity incarnation(int node, int number) {
    return new MemberIdentity(node, new Uuid(node, number));
  }

  private CompletableFuture<Void> whenNoneStays() {
    return others.whenNoneRemains().toCompletableFuture();
  }

  @Test
  void fencedStoppingAndCrashedNodesDoNotCountAsRemaining() {
    CompletableFuture<Void> noneStays = whenNoneStays();
    metadata.fence(2);
    assertThat(noneStays).isNotDone();
    metadata.beginShutdown(3);
    assertThat(noneStays).isDone();

    metadata.start(incarnation(2, 2));
    assertThat(noneStays).as("a restarting node cannot take over either").isDone();
  }

  @Test
  void crashedNodeDoesNotCountAsRemainingBeforeItIsFenced() {
    metadata.beginShutdown(2);
    others.gone(3, metadata.nodeEpoch(3));
    assertThat(whenNoneStays()).isDone();
  }

  @Test
  void newIncarnationOfCrashedNodeCountsAsRemaining() {
    metadata.fence(2);
    long before = metadata.nodeEpoch(3);
    metadata.start(incarnation(3, 2));
    others.gone(3, before);
    assertThat(whenNoneStays()).isNotDone();
    others.gone(3, metadata.nodeEpoch(3));
    assertThat(whenNoneStays()).isDone();
  }

  @Test
  void singleNodeHasNoRemainingPeers() {
    SharedMetadata alone = new SharedMetadata();
    alone.start(incarnation(1, 1));
    assertThat(new OtherNodes(1, alone).whenNoneRemains().toCompletableFuture()).isDone();
  }
}
