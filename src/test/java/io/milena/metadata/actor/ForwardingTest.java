package io.milena.metadata.actor;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.TestInbox;
import io.milena.metadata.actor.MetadataQuorum.Command;
import io.milena.metadata.actor.MetadataQuorum.Decided;
import io.milena.metadata.actor.MetadataQuorum.Forward;
import io.milena.metadata.actor.MetadataQuorum.ForwardResponse;
import io.milena.metadata.actor.MetadataQuorum.Outcome;
import io.milena.metadata.actor.MetadataQuorum.Request;
import io.milena.metadata.actor.MetadataQuorum.Unavailable;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class ForwardingTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final TestInbox<Command> self = TestInbox.create();
  private final TestInbox<Outcome> requester = TestInbox.create();
  private final Forwarding forwarding = new Forwarding(self.getRef(), 1, TIMEOUT);
  private final Request leaving =
      new Request(
          new MetadataCommand.LeaveInSync(1, 7), new ReplyTarget.Local(requester.getRef(), 0), 3);

  @Test
  void retriesCommandAfterLeaderIsLost() {
    forwarding.forward(leaving, 4, true, 0);

    assertThat(forwarding.onNewEpoch(5)).containsExactly(leaving);
  }

  /** The response comes from the previous leader, which transfers leadership before it responds. */
  @Test
  void removalOfLeadingVoterIsNotTreatedAsLost() {
    MetadataCommand.ChangeVoter removal =
        new MetadataCommand.ChangeVoter(1, Uuid.randomUuid(), false);
    Request request = new Request(removal, new ReplyTarget.Local(requester.getRef(), 0), 3);
    long requestId = forwarding.forward(request, 4, true, 0).requestId();
    Decided decided = new Decided(new MetadataReply.Done(Errors.NONE, ""));

    assertThat(forwarding.onNewEpoch(5)).isEmpty();
    forwarding.onResponse(new ForwardResponse(requestId, decided, 9), 9);

    assertThat(requester.getAllReceived()).isEqualTo(List.of(decided));
  }

  /**
   * Otherwise a full-disk report from an hour ago could be resent and applied when the next leader
   * is elected.
   */
  @Test
  void commandWithLostResponseIsNotRetriedLongAfterTimeout() {
    forwarding.forward(leaving, 4, true, 0);
    forwarding.expire(TIMEOUT.toNanos());
    assertThat(requester.hasMessages()).isFalse();

    forwarding.expire(TIMEOUT.toNanos() + 1);

    assertThat(requester.receiveMessage()).isInstanceOf(Unavailable.class);
    assertThat(forwarding.onNewEpoch(5)).isEmpty();
  }

  /**
   * Regression test: a restarted node sent a request to a node that was down, and waited 30 s
   * before trying the next.
   */
  @Test
  void requestThatAnyNodeCanServeFailsOverQuickly() {
    long requestId = forwarding.forward(leaving, Forwarding.ANY_EPOCH, true, 0).requestId();
    long second = TimeUnit.SECONDS.toNanos(1);
    assertThat(forwarding.dueRetries(second - 1)).isEmpty();

    assertThat(forwarding.dueRetries(second))
        .containsExactly(new Forward(self.getRef(), requestId, leaving.command(), 2));

    assertThat(forwarding.dueRetries(2 * second - 1)).isEmpty();
    assertThat(forwarding.dueRetries(2 * second)).hasSize(1);
    forwarding.forward(leaving, 4, true, 0);
    assertThat(forwarding.dueRetries(3 * second))
        .as("a request to the leader is sent only once")
        .hasSize(1);
  }

  @Test
  void commandThatASnapshotMayContainIsNotRetried() {
    var request =
        new Request(
            new MetadataCommand.CreateTopics(List.of(), false),
            new ReplyTarget.Local(requester.getRef(), 0),
            3);
    forwarding.forward(request, 4, true, 0);

    forwarding.onEntriesSkipped();

    assertThat(forwarding.onEntryApplied(5, List.of(), 9)).isEmpty();
    assertThat(requester.receiveMessage()).asString().contains("unknown");
  }

  @Test
  void responseWaitsForImageThatContainsChange() {
    long requestId = forwarding.forward(leaving, 4, true, 0).requestId();
    Decided decided = new Decided(new MetadataReply.Done(Errors.NONE, ""));

    forwarding.onResponse(new ForwardResponse(requestId, decided, 9), 8);
    assertThat(requester.hasMessages()).isFalse();
    forwarding.onImageApplied(9);

    assertThat(requester.getAllReceived()).isEqualTo(List.of(decided));
  }
}
