package io.milena.replication.actor;

import io.milena.files.OpenFiles;
import io.milena.log.LogDirectory;
import io.milena.log.segment.LogFailedException;
import io.milena.replication.actor.replica.ReplicaCommand;
import io.milena.replication.actor.replica.ReplicaHandle;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.TopicPartition;

/**
 * What is due for all replicas of a node from time to time; {@link ReplicaSupervisor} says when.
 */
final class ReplicaChores {

  private final AssignedReplicas replicas;
  private final LogDirectories directories;
  private final ReplicaCheckpoints checkpoints;
  private volatile boolean begun;

  /** Stands for the high watermarks that were written last, see {@link #highWatermarks}. */
  private volatile long written;

  /** When each directory had last changed when its logs were looked for. */
  private final Map<LogDirectory, Long> changedMs = new ConcurrentHashMap<>();

  private final Set<LogDirectory> toLookAgain = ConcurrentHashMap.newKeySet();

  ReplicaChores(
      AssignedReplicas replicas, LogDirectories directories, ReplicaCheckpoints checkpoints) {
    this.replicas = replicas;
    this.directories = directories;
    this.checkpoints = checkpoints;
  }

  /**
   * The images are of the present. Retention goes by their settings: with those of the past it
   * could delete what is to be kept by now.
   */
  void begin() {
    begun = true;
  }

  /** Has every replica look after its log. Any thread. */
  void maintain() {
    if (!begun) {
      return;
    }
    replicas.all().forEach(handle -> handle.tell(new ReplicaCommand.Maintain()));
  }

  /**
   * Also looks whether the logs are still where they were, and closes their files that nobody uses.
   * For a thread that may block.
   */
  void checkpointHighWatermarks() {
    OpenFiles.ofProcess().restIdle();
    long now = highWatermarks();
    boolean isWritten = now == written || directories.isStarting();
    if (!isWritten && checkpoints.writeHighWatermarks()) {
      written = now;
    }
    for (LogDirectory directory : directories.usable()) {
      if (isWritten && !directories.check(directory)) {
        continue; // Writing the checkpoints would have shown that it cannot be used any more.
      }
      try {
        if (mayHaveChanged(directory)) {
          lookForLogs(directory);
        }
      } catch (LogFailedException failure) {
        directories.check(directory);
      }
    }
  }

  /** Once more than it has, as two changes may bear the same time. */
  private boolean mayHaveChanged(LogDirectory directory) {
    long changed = directory.changedMs();
    Long before = changedMs.put(directory, changed);
    if (before == null || before != changed) {
      toLookAgain.add(directory);
      return true;
    }
    return toLookAgain.remove(directory);
  }

  /**
   * A number that changes with any high watermark, and with what replicas there are and where. To
   * write a hundred thousand that are as they were would be most of what an idle node does.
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
   * Has the replicas whose directory is gone look after their files: idle ones would not notice.
   */
  private void lookForLogs(LogDirectory directory) {
    List<TopicPartition> expected =
        replicas.all().stream()
            .filter(handle -> handle.isAttached() && directory.equals(handle.directory()))
            .map(ReplicaHandle::partition)
            .toList();
    for (TopicPartition missing : directory.without(expected)) {
      ReplicaHandle handle = replicas.find(missing);
      if (handle != null) {
        handle.tell(new ReplicaCommand.Maintain());
      }
    }
  }

  /**
   * For a thread that may block. Until the node serves all that the last run left is still true,
   * and logs that are being opened shall not wait for it.
   */
  void checkpointRecoveryPoints() {
    if (!directories.isStarting()) {
      checkpoints.writeRecoveryPoints();
    }
  }
}
