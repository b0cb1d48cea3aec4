package io.milena.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.typed.ActorRef;
import akka.actor.typed.javadsl.Behaviors;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

class MetadataMemberTest {

  /** A fenced node polls the leader this way, and would stay fenced if a poll never ended. */
  @Test
  void requestFailsIfTheSystemOfItsRecipientTerminates() {
    ActorTestKit local = ActorTestKit.create();
    try {
      ActorTestKit remoting = ActorTestKit.create();
      ActorRef<ActorRef<String>> silent = remoting.spawn(Behaviors.ignore());

      CompletionStage<String> pending = MetadataMember.ask(silent, from -> from, local.system());
      remoting.shutdownTestKit();
      CompletionStage<String> late = MetadataMember.ask(silent, from -> from, local.system());

      assertTimesOut(pending);
      assertTimesOut(late);
    } finally {
      local.shutdownTestKit();
    }
  }

  private static void assertTimesOut(CompletionStage<String> response) {
    assertThat(response)
        .failsWithin(Duration.ofSeconds(20))
        .withThrowableOfType(ExecutionException.class)
        .withCauseInstanceOf(TimeoutException.class);
  }
}
