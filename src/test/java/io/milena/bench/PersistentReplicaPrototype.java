package io.milena.bench;

import akka.actor.testkit.typed.Effect;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.Behaviors;
import akka.dispatch.Futures;
import akka.persistence.AtomicWrite;
import akka.persistence.PersistentRepr;
import akka.persistence.journal.japi.AsyncWriteJournal;
import akka.persistence.typed.PersistenceId;
import akka.persistence.typed.SnapshotSelectionCriteria;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import akka.persistence.typed.javadsl.Recovery;
import com.typesafe.config.ConfigFactory;
import io.milena.common.Clock;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.replication.ReplicaConfig;
import io.milena.replication.actor.replica.RecordingSupervisor;
import io.milena.replication.actor.replica.ReplicaActor;
import io.milena.replication.actor.replica.ReplicaCommand;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.storage.Batches;
import io.milena.storage.Checkpoint;
import io.milena.storage.LogFixtures;
import io.milena.storage.PartitionLog;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.manifest.LogManifest;
import io.milena.storage.manifest.ManifestEvent;
import io.milena.storage.manifest.ManifestFile;
import io.milena.storage.recovery.OpenState;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.record.internal.MemoryRecords;
import scala.concurrent.Future;

/**
 * Measures what it would cost to run a {@link ReplicaActor} as an {@link EventSourcedBehavior}
 * whose journal is the manifest. The log still writes its own events, so the cost of asynchronous
 * writes is not included. A restart reads each manifest twice.
 *
 * <p>The arguments are {@code plain} or {@code persistent}, a directory, and the number of
 * replicas. The first run in a directory creates the logs, and later runs measure a restart.
 */
public final class PersistentReplicaPrototype {

  private static final int APPENDS = 500_000;
  private static final ReplicaConfig CONFIG = new ReplicaConfig(LogConfig.DEFAULTS, 1);
  private static final ReplicaActor.Environment ENVIRONMENT =
      new RecordingSupervisor().environment(Runnable::run);

  private PersistentReplicaPrototype() {}

  /** A journal whose persistence IDs are the directories of logs. */
  public static final class ManifestJournal extends AsyncWriteJournal {

    @Override
    public Future<Long> doAsyncReadHighestSequenceNr(String directory, long from) {
      return Futures.successful(1L);
    }

    @Override
    public Future<Void> doAsyncReplayMessages(
        String directory, long from, long to, long max, Consumer<PersistentRepr> replay) {
      try {
        long number = 0;
        for (ManifestEvent event : ManifestFile.read(Path.of(directory)).manifest().events()) {
          replay.accept(PersistentRepr.apply(event, ++number, directory, "", false, null, ""));
        }
        return Futures.successful(null);
      } catch (IOException e) {
        return Futures.failed(e);
      }
    }

    @Override
    public Future<Iterable<Optional<Exception>>> doAsyncWriteMessages(
        Iterable<AtomicWrite> writes) {
      return Futures.failed(new IllegalStateException("the log writes the manifest"));
    }

    @Override
    public Future<Void> doAsyncDeleteMessagesTo(String directory, long to) {
      return Futures.failed(new IllegalStateException("the log writes the manifest"));
    }
  }

  private static Behavior<ReplicaCommand> persistent(
      Behavior<ReplicaCommand> plain, Path directory) {
    return Behaviors.setup(context -> {
      Behavior<ReplicaCommand> replica = Behavior.start(plain, context);
      return new EventSourcedBehavior<ReplicaCommand, ManifestEvent, LogManifest>(
          PersistenceId.ofUniqueId(directory.toString())) {
        @Override
        public LogManifest emptyState() {
          return new LogManifest(Uuid.ONE_UUID, 0);
        }

        @Override
        public Recovery recovery() {
          return Recovery.withSnapshotSelectionCriteria(SnapshotSelectionCriteria.none());
        }

        @Override
        public CommandHandler<ReplicaCommand, ManifestEvent, LogManifest> commandHandler() {
          return (_, command) -> {
            var _ = Behavior.interpretMessage(replica, context, command);
            return Effect().none();
          };
        }

        @Override
        public EventHandler<LogManifest, ManifestEvent> eventHandler() {
          return (manifest, event) -> {
            manifest.apply(event);
            return manifest;
          };
        }
      };
    });
  }

  public static void main(String[] arguments) {
    ActorSystem<Void> system =
        ActorSystem.create(
            Behaviors.empty(),
            "prototype",
            ConfigFactory.parseMap(
                Map.of(
                    "akka.actor.provider", "local",
                    "akka.persistence.journal.plugin", "manifest",
                    "akka.persistence.snapshot-store.plugin", "akka.persistence.no-snapshot-store",
                    "manifest.class", ManifestJournal.class.getName(),
                    "manifest.replay-filter.mode", "off")));
    int count = Integer.parseInt(arguments[2]);
    long heapBefore = usedHeapBytes();
    long cpuBefore = cpuNanos();
    List<ReplicaHandle> replicas =
        IntStream.range(0, count)
            .mapToObj(
                i -> start(system, Path.of(arguments[1]), i, arguments[0].equals("persistent")))
            .toList();
    replicas.stream()
        .map(ReplicaHandle::waitsFor)
        .toList()
        .forEach(reply -> reply.toCompletableFuture().join());
    System.out.printf("restart: %.1f CPU seconds%n", (cpuNanos() - cpuBefore) / 1e9);
    System.out.printf("heap: %d bytes per replica%n", (usedHeapBytes() - heapBefore) / count);

    ReplicaHandle leader = replicas.getFirst();
    leader.tell(new ReplicaCommand.Lead(0, List.of(1), List.of(1), 1, TierPointer.NONE));
    for (int round = 0; round < 4; round++) {
      cpuBefore = cpuNanos();
      append(leader);
      System.out.printf("append: %d CPU ns%n", (cpuNanos() - cpuBefore) / APPENDS);
    }
    leader.tell(
        new ReplicaCommand.ChangeLog(
            log -> log.truncateFullyAndStartAt(0), new CompletableFuture<>()));
    leader.waitsFor().toCompletableFuture().join();
    Runtime.getRuntime().halt(0);
  }

  private static ReplicaHandle start(
      ActorSystem<Void> system, Path root, int index, boolean isPersistent) {
    TopicPartition partition = new TopicPartition("t", index);
    Path directory = root.resolve(partition.toString());
    PartitionLog log =
        PartitionLog.open(
                directory,
                partition,
                Uuid.ONE_UUID,
                LogConfig.DEFAULTS,
                Clock.system(),
                new OpenState(0, 0, true))
            .log();
    ReplicaHandle handle =
        new ReplicaHandle(partition, Uuid.ONE_UUID, 0, () -> Checkpoint.Entry.NONE, Clock.system());
    Behavior<ReplicaCommand> plain = ReplicaActor.create(handle, ENVIRONMENT);
    handle.config(CONFIG);
    handle.tell(new ReplicaCommand.Opened(log, 0, List.of()));
    handle.attach(
        system.systemActorOf(
            isPersistent ? persistent(plain, directory) : plain,
            partition.toString(),
            Props.empty()));
    return handle;
  }

  private static void append(ReplicaHandle leader) {
    byte[] batch = Batches.copyOf(LogFixtures.batch(System.currentTimeMillis(), 1, 100));
    for (int i = 1; i <= APPENDS; i++) {
      var appended =
          leader.append(
              MemoryRecords.readableRecords(ByteBuffer.wrap(batch.clone())),
              0,
              AppendOrigin.CLIENT,
              (short) 1,
              1_000);
      if (i % 1_000 == 0
          && !(appended.toCompletableFuture().join() instanceof AppendOutcome.Appended)) {
        throw new IllegalStateException("the batch was rejected");
      }
    }
  }

  private static long cpuNanos() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos();
  }

  private static long usedHeapBytes() {
    for (int i = 0; i < 4; i++) {
      System.gc(); // The serial collector compacts completely only every fourth time.
    }
    return ManagementFactory.getMemoryPoolMXBeans().stream()
        .map(MemoryPoolMXBean::getCollectionUsage)
        .mapToLong(usage -> usage == null ? 0 : usage.getUsed())
        .sum();
  }
}
