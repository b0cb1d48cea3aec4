package io.milena.simulation;

import io.milena.common.files.memory.DiskDamage;
import io.milena.common.files.memory.MemoryDisk;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.ReplicaState;
import io.milena.storage.Checkpoint;
import io.milena.storage.ForgedLogs;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * A fault that once spread from one node to the others. A planted bug takes the protections away
 * again, and the simulation must detect the result, or it proves nothing. Its cluster elects a
 * restarted replica without comparing logs, and its damage passes the node's own checks. {@code
 * RaftSimulationTest} has the bugs of the metadata journal.
 */
enum PlantedBug {
  NONE,
  /** A log with a wrong topic ID is replaced by an empty one, whose node notices no loss. */
  WRONG_TOPIC_ID_TRUSTED,
  /** The leader epochs of a log are believed although they are not those of the other replicas. */
  WRONG_LEADER_EPOCH_TRUSTED,
  /** The base offset of the last batch is believed, although no checksum covers it. */
  WRONG_BASE_OFFSET_TRUSTED,
  /** An old copy of a log directory leads. */
  OLD_LOG_DIRECTORY_TRUSTED;

  /** Changes a decision, so that a replica stays eligible when its process restarts. */
  List<MetadataRecord> falsify(MetadataCommand<?> command, List<MetadataRecord> records) {
    if (this == NONE
        || !(command instanceof MetadataCommand.RegisterNode restart)
        || restart.recordsMayBeLost()) {
      return records;
    }
    return records.stream().map(record -> withEligible(record, restart.nodeId())).toList();
  }

  private static MetadataRecord withEligible(MetadataRecord record, int node) {
    return record instanceof MetadataRecord.ReplicaSetChanged(ReplicaSetImage set)
            && set.lastKnownElr().contains(node)
        ? new MetadataRecord.ReplicaSetChanged(
            set.next().state(node, ReplicaState.ELIGIBLE).build())
        : record;
  }

  /**
   * Damages a disk in the way that this bug overlooks. Returns null if that is not possible yet.
   */
  @Nullable DiskDamage inflict(MemoryDisk disk, List<MemoryDisk> backups) throws IOException {
    Path log =
        disk.list().stream()
            .filter(path -> path.endsWith(RunSettings.TOPIC + "-0"))
            .findFirst()
            .orElse(null);
    if (log == null || backups.isEmpty()) {
      return null;
    }
    switch (this) {
      case NONE -> throw new IllegalStateException("random damage needs no planted bug");
      case OLD_LOG_DIRECTORY_TRUSTED -> {
        disk.restore(log.getParent(), backups.getFirst());
        return new DiskDamage(DiskDamage.Kind.ROLL_BACK, log.getParent(), 0);
      }
      case WRONG_TOPIC_ID_TRUSTED -> ForgedLogs.changeTopicId(log, new Uuid(6, 6));
      case WRONG_LEADER_EPOCH_TRUSTED -> {
        int epoch = ForgedLogs.manifest(log).epochs().latestEpoch();
        ForgedLogs.changeEpoch(log, epoch, epoch + 1);
      }
      case WRONG_BASE_OFFSET_TRUSTED -> ForgedLogs.moveLastBatch(log, 1_024);
    }
    // The high watermark and its epoch would reveal the change.
    Checkpoint.write(log.getParent(), Checkpoint.read(log.getParent()).lastRun(), Map.of());
    disk.flushAll();
    return new DiskDamage(DiskDamage.Kind.FLIP, log, 0);
  }
}
