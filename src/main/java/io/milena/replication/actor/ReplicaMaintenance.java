package io.milena.replication.actor;

import io.milena.common.TaskFailures;
import io.milena.common.files.OpenFiles;
import io.milena.replication.actor.replica.ReplicaCommand;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.storage.LogDirectory;
import io.milena.storage.segment.LogFailedException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.TopicPartition;

/**
 * The periodic maintenance tasks for all replicas of a node, scheduled by {@link
 * ReplicaSupervisor}.
 */
final class ReplicaMaintenance {

  /**
   * The number of replicas of one directory that are maintained at once. A stalled replica occupies
   * one of these places, and the others continue.
   */
  static final int CONCURRENT_REPLICAS = 4;

  private final AssignedReplicas replicas;
  private final LogDirectories directories;
  private final ReplicaCheckpoints checkpoints;
  private final TaskFailures tasks;
  private volatile boolean hasStarted;
  private volatile int quarantinedCount;

  private final DirectoryQueues queues = new DirectoryQueues(CONCURRENT_REPLICAS);

  /** The replicas whose maintenance is waiting or in progress. */
  private final Set<ReplicaHandle> pending = ConcurrentHashMap.newKeySet();

  /** Guarded by this. */
  private boolean isStopped;

  /** The hash of the last checkpointed high watermarks; see {@link #highWatermarks}. */
  private volatile long written;

  /** The modification time of each directory at its last check for missing logs. */
  private final Map<LogDirectory, Long> changedMs = new ConcurrentHashMap<>();

  private final Set<LogDirectory> toRecheck = ConcurrentHashMap.newKeySet();

  ReplicaMaintenance(
      AssignedReplicas replicas,
      LogDirectories directories,
      ReplicaCheckpoints checkpoints,
      TaskFailures tasks) {
    this.replicas = replicas;
    this.directories = directories;
    this.checkpoints = checkpoints;
    this.tasks = tasks;
  }

  /**
   * Enables maintenance once the metadata images are current. With the settings of an old image,
   * retention could delete records that must now be retained.
   */
  void begin() {
    hasStarted = true;
  }

  /**
   * Starts a pass over all replicas. It skips those that the previous pass has not finished, so a
   * slow disk builds up no backlog. This method is thread-safe.
   */
  void maintain() {
    if (!hasStarted) {
      return;
    }
    replicas.all().forEach(this::maintain);
  }

  private void maintain(ReplicaHandle handle) {
    if (!pending.add(handle)) {
      return;
    }
    queues.submit(
        handle.directory(),
        onEnded -> {
          CompletableFuture<Void> done = new CompletableFuture<>();
          var _ =
              done.thenRun(() -> {
                pending.remove(handle);
                onEnded.run();
              });
          if (!handle.isServing() || !handle.tell(new ReplicaCommand.Maintain(done))) {
            done.complete(null);
          }
        });
  }

  /**
   * Checkpoints the high watermarks, measures free space, checks that the logs still exist, and
   * closes idle files. This method blocks on I/O.
   */
  synchronized void checkpointHighWatermarks() {
    if (!isStopped) {
      tasks.run("Checkpointing the high watermarks", this::checkpointAndCheckDirectories);
    }
  }

  /** Ends the checks of the directories, which write to them, and waits for one in progress. */
  synchronized void stop() {
    isStopped = true;
  }

  private void checkpointAndCheckDirectories() {
    OpenFiles.ofProcess().closeIdle();
    long now = highWatermarks();
    boolean isWritten = now == written || directories.isStarting();
    if (!isWritten && checkpoints.write()) {
      written = now;
    }
    directories.usable().forEach(directories::measure);
    for (LogDirectory directory : directories.usable()) {
      if (isWritten && !directories.check(directory)) {
        continue; // The directory has failed. It was probed because no checkpoint write has tested
        // it.
      }
      try {
        if (mayHaveChanged(directory)) {
          checkMissingLogs(directory);
        }
      } catch (LogFailedException failure) {
        directories.check(directory);
      }
    }
  }

  /**
   * Also returns true once more after a change, because two changes may have the same timestamp.
   */
  private boolean mayHaveChanged(LogDirectory directory) {
    long changed = directory.changedMs();
    Long before = changedMs.put(directory, changed);
    if (before == null || before != changed) {
      toRecheck.add(directory);
      return true;
    }
    return toRecheck.remove(directory);
  }

  /**
   * Returns a hash of the replicas, their directories and their high watermarks. Without it, an
   * idle node would spend most of its time rewriting up to 100,000 unchanged entries.
   */
  private long highWatermarks() {
    long sum = 1;
    for (ReplicaHandle handle : replicas.all()) {
      long each = 31L * handle.partition().hashCode() + Objects.hashCode(handle.directory());
      // The factors spread small numbers over all bits, so that changes do not cancel out.
      sum += (each * 0x9E3779B97F4A7C15L) ^ (handle.view().highWatermark() * 0xC2B2AE3D27D4EB4FL);
    }
    return sum;
  }

  /**
   * Makes the replicas whose directory is missing check their files, as idle ones would not notice.
   */
  private void checkMissingLogs(LogDirectory directory) {
    List<TopicPartition> expected =
        replicas.all().stream()
            .filter(handle -> handle.isServing() && directory.equals(handle.directory()))
            .map(ReplicaHandle::partition)
            .toList();
    for (TopicPartition missing : directory.missingPartitions(expected)) {
      ReplicaHandle handle = replicas.find(missing);
      if (handle != null) {
        maintain(handle);
      }
    }
  }

  /** Updates {@link #quarantinedCount}. This method blocks on I/O. */
  void countQuarantined() {
    quarantinedCount = directories.quarantined().size();
  }

  int quarantinedCount() {
    return quarantinedCount;
  }

  /**
   * Checkpoints the recovery points, blocking on I/O. This is skipped during startup, when the
   * previous checkpoints are still valid and writing would delay the opening of logs.
   */
  void checkpointRecoveryPoints() {
    if (!directories.isStarting()) {
      tasks.run("Checkpointing the recovery points", checkpoints::write);
    }
  }
}
