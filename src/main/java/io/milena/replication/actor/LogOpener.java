package io.milena.replication.actor;

import akka.actor.typed.ActorRef;
import io.milena.common.Clock;
import io.milena.log.LogDirectory;
import io.milena.log.PartitionLog;
import io.milena.log.producer.ActiveProducer;
import io.milena.log.recovery.OpenState;
import io.milena.log.segment.LogFailedException;
import io.milena.replication.ReplicaConfig;
import io.milena.replication.ReplicaRole;
import io.milena.replication.actor.replica.ReplicaHandle;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the logs of replicas, recovering them where that is due, and has the replicas' actors take
 * over. Logs are opened by a few opener threads; what asks for it returns at once.
 */
final class LogOpener {

  private static final Logger LOG = LoggerFactory.getLogger(LogOpener.class);

  /** How long after a log found no space to be opened it is tried again. */
  private static final long RETRY_MS = 1_000;

  private final AssignedReplicas replicas;
  private final LogDirectories directories;
  private final StrayLogs strays;
  private final ReplicaRemoval removal;
  private final ReplicaRepairs repairs;
  private final LogFailures failures;
  private final Clock clock;
  private final ExecutorService openers;

  /** How many logs are in no log directory that can be used. */
  private final AtomicInteger nowhere = new AtomicInteger();

  private final Set<Long> unallocatedProducerIds = ConcurrentHashMap.newKeySet();
  private volatile long nextProducerId = Long.MAX_VALUE;

  private final RecoverySummary recovery = new RecoverySummary();
  private @Nullable ActorRef<ReplicaSupervisor.Command> supervisor;

  /**
   * @param openers open (and recover) logs, as many at a time as there are threads
   */
  LogOpener(
      AssignedReplicas replicas,
      LogDirectories directories,
      StrayLogs strays,
      ReplicaRemoval removal,
      ReplicaRepairs repairs,
      LogFailures failures,
      Clock clock,
      ExecutorService openers) {
    this.replicas = replicas;
    this.directories = directories;
    this.strays = strays;
    this.removal = removal;
    this.repairs = repairs;
    this.failures = failures;
    this.clock = clock;
    this.openers = openers;
  }

  /** Has this one start the actors of what is opened; before the first log is opened. */
  void startActorsBy(ActorRef<ReplicaSupervisor.Command> newSupervisor) {
    supervisor = newSupervisor;
  }

  /** Sets the first producer ID that the metadata had not allocated when the node started. */
  void nextProducerId(long producerId) {
    nextProducerId = producerId;
  }

  /** Returns the producer IDs that are in the logs although the metadata has not allocated them. */
  Set<Long> unallocatedProducerIds() {
    return unallocatedProducerIds;
  }

  /** Has the log of a replica opened, or made where there is none. Image thread. */
  void open(ReplicaHandle handle, ReplicaConfig config) {
    CompletionStage<Void> removed = removal.underWay(handle.partition());
    if (removed == null) {
      openers.execute(() -> openNow(handle, config));
    } else {
      // A topic of the same name is being deleted: its directory must be gone first.
      var _ = removed.whenCompleteAsync((_, _) -> openNow(handle, config), openers);
    }
  }

  /** Opener thread, as all that follows down to {@link #openLater}. */
  private void openNow(ReplicaHandle handle, ReplicaConfig config) {
    try {
      TopicPartition partition = handle.partition();
      LogDirectory directory = directories.find(partition, handle.topicId());
      Optional<Uuid> found = directory == null ? Optional.empty() : directory.topicId(partition);
      boolean ofAnother = found.isPresent() && !found.get().equals(handle.topicId());
      if (!replicas.has(handle)) {
        handle.fail(); // Deleted while it waited: whoever removes it sees to its files.
        return;
      }
      // Checkpoints go by name: those of a deleted namesake say nothing of this log.
      boolean ownDirectory =
          !ofAnother
              && directory != null
              && (found.isPresent() || directory.hasLostTopicId(partition));
      if (directory != null && ofAnother) {
        strays.removeNamesake(directory, partition);
      }
      if (directory == null) {
        directory = directories.place(handle, replicas.all());
      }
      if (directory == null) {
        LOG.debug("{} stays offline: its log is in no log directory that can be used", partition);
        nowhere.incrementAndGet();
        handle.fail();
        failures.onOffline(handle, Optional.empty());
        return;
      }
      handle.directory(directory);
      openIn(directory, handle, config, ownDirectory, ownDirectory && found.isPresent());
    } catch (Exception failure) {
      onFailure(handle, config, failure);
    }
  }

  /**
   * @param ownDirectory whether the directory has a log of this very partition, of which its
   *     checkpoints speak
   * @param isNamed whether the directory says already whose log it is
   */
  private void openIn(
      LogDirectory directory,
      ReplicaHandle handle,
      ReplicaConfig config,
      boolean ownDirectory,
      boolean isNamed) {
    StartCheckpoints checkpoints = directories.checkpoints(directory);
    PartitionLog.Opened opened =
        PartitionLog.open(
            directory.logPath(handle.partition()),
            handle.partition(),
            isNamed ? Optional.empty() : Optional.of(handle.topicId()),
            config.log(),
            clock,
            ownDirectory ? repairs.openState(handle, checkpoints) : OpenState.UNKNOWN);
    recovery.add(opened.report());
    if (opened.report().cutBytes() > 0 || !opened.report().faults().isEmpty()) {
      LOG.warn("{}", opened.report().summary());
    }
    settle(handle, opened);
    if (directories.isStarting()) {
      opened.log().activeProducers().stream()
          .map(ActiveProducer::producerId)
          .filter(id -> id >= nextProducerId)
          .forEach(unallocatedProducerIds::add);
    }
    supervisor()
        .tell(
            new ReplicaSupervisor.Start(
                handle,
                opened.log(),
                config,
                ownDirectory ? repairs.highWatermark(handle, checkpoints) : 0));
    failures.onOpened(handle);
  }

  /**
   * @throws LogFailedException as {@link ReplicaRepairs#settle} does; the log is closed then
   */
  private void settle(ReplicaHandle handle, PartitionLog.Opened opened) {
    try {
      repairs.settle(handle, opened);
    } catch (RuntimeException refusal) {
      try {
        opened.log().discard();
      } catch (LogFailedException failure) {
        refusal.addSuppressed(failure);
      }
      throw refusal;
    }
  }

  private ActorRef<ReplicaSupervisor.Command> supervisor() {
    ActorRef<ReplicaSupervisor.Command> ref = supervisor;
    if (ref == null) {
      throw new IllegalStateException("start() was not called before the first image");
    }
    return ref;
  }

  private void onFailure(ReplicaHandle handle, ReplicaConfig config, Exception failure) {
    Optional<LogFailedException> ofLog =
        failure instanceof LogFailedException log ? Optional.of(log) : Optional.empty();
    if (ofLog.isPresent() && ofLog.get().kind() == LogFailedException.Kind.SHORTAGE) {
      openLater(handle, config, ofLog.get());
      return;
    }
    LOG.error(
        "{} cannot be opened and {}, the rest of the node goes on: {}",
        handle.partition(),
        handle.isRepairable(failure) ? "is copied from another replica" : "stays offline",
        failure.getMessage(),
        ofLog.isPresent() ? null : failure);
    handle.fail();
    failures.onOffline(handle, ofLog);
  }

  /** There is no space for a log: it is offline until there is. */
  private void openLater(ReplicaHandle handle, ReplicaConfig config, LogFailedException failure) {
    if (handle.view().role() != ReplicaRole.OFFLINE) {
      LOG.error(
          "{} cannot be opened yet and stays offline until it can: {}",
          handle.partition(),
          failure.getMessage());
      handle.failForNow();
    }
    ReplicaConfig newest = handle.config();
    CompletableFuture.delayedExecutor(RETRY_MS, TimeUnit.MILLISECONDS, openers)
        .execute(() -> openNow(handle, newest == null ? config : newest));
  }

  /** Says what opening the logs has come to so far, where that is worth a line. Any thread. */
  void summarize() {
    if (!recovery.untouched()) {
      LOG.info("{}", recovery.sentence(directories.cleanShutdown()));
    }
    if (!unallocatedProducerIds.isEmpty()) {
      LOG.warn(
          "The logs contain {} producer ID(s) that the metadata has not allocated, so the metadata"
              + " is probably older than the logs. If it was restored from a backup, see"
              + " docs/deletion.md",
          unallocatedProducerIds.size());
    }
    if (nowhere.get() > 0) {
      LOG.error(
          "{} replicas stay offline: their logs are in no log directory that can be used",
          nowhere.get());
    }
  }
}
