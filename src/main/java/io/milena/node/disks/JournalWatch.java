package io.milena.node.disks;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.Adapter;
import akka.actor.typed.javadsl.Behaviors;
import io.milena.common.UnreadableBytesException;
import io.milena.metadata.image.UnsupportedFormatException;
import io.milena.metadata.journal.JournalCorruptedException;
import io.milena.metadata.journal.JournalFailed;
import io.milena.metadata.raft.LostEntriesException;
import java.util.concurrent.CompletableFuture;

/** Detects that a node's metadata journal can no longer be read or written. */
public final class JournalWatch {

  /** The remedy for corrupt or missing metadata, to be appended to a description of the problem. */
  private static final String RESTORE =
      ". If the node is still running elsewhere ('bin/milena cluster' shows where), this is a copy"
          + " of its directory: leave it stopped, and check that --join and milena.cluster.join"
          + " refer to this node's own cluster. Otherwise restore a backup, if you have one. If"
          + " other nodes have the cluster's metadata, unregister this node there, and start it"
          + " with an empty data directory and --join. Keep the old directory until you have"
          + " verified that no records are missing";

  private JournalWatch() {}

  /**
   * Starts watching. Must be called before the journal is read.
   *
   * @return a future that completes with a human-readable reason when the journal has failed
   */
  public static CompletableFuture<String> start(ActorSystem<?> system) {
    CompletableFuture<String> failed = new CompletableFuture<>();
    ActorRef<JournalFailed> watch =
        system.systemActorOf(behavior(failed), "journal-watch", Props.empty());
    // The classic event stream subscribes synchronously; the typed one would not.
    Adapter.toClassic(system)
        .eventStream()
        .subscribe(Adapter.toClassic(watch), JournalFailed.class);
    return failed;
  }

  private static Behavior<JournalFailed> behavior(CompletableFuture<String> failed) {
    return Behaviors.receiveMessage(event -> {
      failed.complete(reason(event));
      return Behaviors.stopped();
    });
  }

  private static String reason(JournalFailed event) {
    return switch (event.cause()) {
      case JournalCorruptedException corrupt -> corrupt.getMessage() + RESTORE;
      case LostEntriesException lost ->
          lost.getMessage()
              + ". If the node is still running elsewhere, leave this copy stopped. Otherwise see"
              + " \"Diverged metadata\" in docs/operations/back-up-and-restore.md";
      case UnsupportedFormatException tooOld -> String.valueOf(tooOld.getMessage());
      case UnreadableBytesException corrupt ->
          "the metadata in " + event.directory() + " is corrupt: " + corrupt.getMessage() + RESTORE;
      default ->
          "the metadata journal "
              + event.directory()
              + " cannot be used ("
              + event.cause().getMessage()
              + "): repair the disk, then restart the node";
    };
  }
}
