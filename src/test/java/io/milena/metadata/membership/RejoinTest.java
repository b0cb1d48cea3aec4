package io.milena.metadata.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.MetadataFixture;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the decisions. {@link LivenessSimulationTest} covers when a node has caught up. */
class RejoinTest {

  private final MetadataFixture group = MetadataFixture.withNodes(3);
  private final NodeImage self = group.image().nodes().get(2);
  private final Rejoin rejoin = new Rejoin(2, self.incarnation());

  @Test
  void fencedNodeRequestsUnfencingInTheSameEpochOnceItHasCaughtUp() {
    assertThat(rejoin.next(group.image(), true)).isEqualTo(Rejoin.Wait.NOTHING_TO_DO);
    group.fence(2);
    assertThat(rejoin.next(group.image(), false)).isEqualTo(Rejoin.Wait.CATCHING_UP);
    assertThat(rejoin.next(group.image(), true))
        .isEqualTo(new Rejoin.Unfence(new MetadataCommand.UnfenceNode(2, self.nodeEpoch())));
  }

  @Test
  void nodeThatIsShuttingDownStaysFenced() {
    group.submit(new MetadataCommand.BeginShutdown(2, self.nodeEpoch()));
    group.fence(2);
    assertThat(rejoin.next(group.image(), true)).isEqualTo(Rejoin.Wait.NOTHING_TO_DO);
  }

  @Test
  void nodeRegistersAgainIfItsRegistrationWasRemovedOrReplaced() {
    assertThat(rejoin.next(MetadataImage.EMPTY, false)).isInstanceOf(Rejoin.RegisterAgain.class);
    group.start(2, Optional.empty());
    assertThat(rejoin.next(group.image(), false)).isInstanceOf(Rejoin.RegisterAgain.class);
  }
}
