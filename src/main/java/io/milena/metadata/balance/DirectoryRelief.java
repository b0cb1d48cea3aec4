package io.milena.metadata.balance;

import io.milena.metadata.image.ReplicaSetImage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;

/**
 * The moves that relieve a full disk of a node by using another disk of the same node. A log leaves
 * only a disk above the limit, and fills its target to less than the limit, so it never returns.
 *
 * @param from the path of the full log directory
 * @param to the path of the directory that receives the logs
 */
public record DirectoryRelief(String from, String to, List<TopicPartition> partitions) {

  /**
   * A usable log directory. Several directories may be on the same volume.
   *
   * @param isCordoned whether it must not receive logs (KIP-1066)
   */
  public record Directory(String path, Volume volume, boolean isCordoned, List<Log> logs) {}

  /**
   * The log of a replica.
   *
   * @param isPinned whether it must stay in its directory
   */
  public record Log(TopicPartition partition, long sizeBytes, boolean isPinned) {}

  /**
   * Plans the moves off the fullest directory that can be relieved.
   *
   * @param diskMaxPercent the disk usage above which logs move
   * @return empty if no disk is above the limit, or if no log fits on another disk
   */
  public static Optional<DirectoryRelief> plan(List<Directory> directories, int diskMaxPercent) {
    int targetPercent = diskMaxPercent - Rebalancing.DISK_HEADROOM_PERCENT;
    return directories.stream()
        .filter(each -> !each.isCordoned)
        .min(Comparator.comparingLong(each -> each.volume.bytesAbove(targetPercent)))
        .flatMap(to ->
            directories.stream()
                .sorted(Comparator.comparingDouble(from -> -from.volume.usedFraction()))
                .map(from ->
                    new DirectoryRelief(
                        from.path,
                        to.path,
                        select(from, diskMaxPercent, -to.volume.bytesAbove(targetPercent))))
                .filter(relief -> !relief.partitions.isEmpty())
                .findFirst());
  }

  /** Selects logs that fit into {@code roomBytes}, and that together just cover the excess. */
  private static List<TopicPartition> select(Directory from, int diskMaxPercent, long roomBytes) {
    PartitionGroup movable = new PartitionGroup(List.of(), ReplicaSetImage.NO_LEADER, true);
    for (Log log : from.logs) {
      if (!log.isPinned && ClusterModel.significant(log.sizeBytes) > 0) {
        movable.add(
            new PartitionGroup.Member(
                log.partition.topic(), log.partition.partition(), log.sizeBytes));
      }
    }
    long excessBytes =
        from.volume.excessBytes(diskMaxPercent, from.logs.stream().mapToLong(Log::sizeBytes).sum());
    List<TopicPartition> selected = new ArrayList<>();
    long movedBytes = 0;
    while (movedBytes < excessBytes
        && movable.size() > 0
        && selected.size() < Batches.PARTITIONS_MAX) {
      long sizeMax = Math.min(excessBytes, roomBytes) - movedBytes;
      // If every log is larger than the remaining excess, the smallest one moves.
      PartitionGroup.Member next =
          movable.remove(Math.max(0, movable.largest(size -> size <= sizeMax)));
      movedBytes += next.sizeBytes();
      if (movedBytes > roomBytes) {
        break;
      }
      selected.add(new TopicPartition(next.topic(), next.partition()));
    }
    return selected;
  }
}
