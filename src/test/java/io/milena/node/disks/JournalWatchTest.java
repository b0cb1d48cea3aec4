package io.milena.node.disks;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.eventstream.EventStream;
import akka.actor.typed.javadsl.Behaviors;
import io.milena.metadata.journal.JournalFailed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class JournalWatchTest {

  @Test
  void journalFailureStopsNode() throws Exception {
    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "journal-watch-test");
    try {
      CompletableFuture<String> failed = JournalWatch.start(system);
      assertThat(failed).isNotDone();
      system
          .eventStream()
          .tell(
              new EventStream.Publish<>(
                  new JournalFailed(Path.of("/disk/events"), new IOException("a bad block"))));
      assertThat(failed.get(60, TimeUnit.SECONDS))
          .contains("/disk/events", "a bad block", "repair the disk");
    } finally {
      system.terminate();
    }
  }
}
