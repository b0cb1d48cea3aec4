package io.milena.node.joining;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.PostStop;
import akka.actor.typed.javadsl.Behaviors;
import akka.stream.javadsl.Source;
import akka.stream.javadsl.Tcp;
import akka.util.ByteString;
import com.typesafe.config.ConfigFactory;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ClusterSystemTest {

  /** The race in Artery is rare, so the guardian waits for a connection in its place. */
  @Test
  void terminationDoesNotWaitForAPeerToCloseItsConnection() throws Exception {
    CompletableFuture<Void> closed = new CompletableFuture<>();
    ActorSystem<Void> system =
        ActorSystem.create(
            Behaviors.receive(Void.class)
                .onSignal(
                    PostStop.class,
                    _ -> {
                      closed.join();
                      return Behaviors.same();
                    })
                .build(),
            "milena",
            ConfigFactory.parseResources("milena-akka.conf")
                .withFallback(ConfigFactory.defaultReference())
                .resolve());
    try (ServerSocket peer = new ServerSocket(0)) {
      var _ =
          Source.single(ByteString.fromString("x"))
              .via(Tcp.get(system).outgoingConnection("127.0.0.1", peer.getLocalPort()))
              .run(system)
              .whenComplete((_, _) -> closed.complete(null));
      try (Socket connection = peer.accept()) {
        assertThat(connection.getInputStream().read()).isEqualTo('x');

        assertThat(new ClusterSystem(1, system, _ -> system).terminate())
            .succeedsWithin(Duration.ofSeconds(30));
      }
    } finally {
      closed.complete(null);
      system.terminate();
    }
  }
}
