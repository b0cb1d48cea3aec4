package io.milena.replication.actor.scrub;

import io.milena.common.Clock;
import io.milena.replication.ReplicaRole;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.storage.scrub.Corruption;
import io.milena.storage.scrub.LossAcceptance;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ReplicaNotAvailableException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Shows an operator the losses of a local replica, and accepts them. This class is thread-safe. */
public final class Losses {

  private static final Logger LOG = LoggerFactory.getLogger(Losses.class);

  /**
   * The losses of a replica.
   *
   * @param found the corruption that no other replica could repair
   * @param accepted the offsets that were given up, which are none unless that was requested
   */
  public record Report(List<Loss> found, List<LossAcceptance.Accepted> accepted) {}

  /**
   * Offsets that cannot be read.
   *
   * @param nextOffset the exclusive end
   * @param description the file and the problem
   */
  public record Loss(long firstOffset, long nextOffset, String description) {}

  private final Supplier<Collection<ReplicaHandle>> replicas;
  private final CorruptionRepairs repairs;
  private final Clock clock;

  /** Two acceptances would write the same files, and each can occupy a thread for minutes. */
  private final AtomicBoolean isBusy = new AtomicBoolean();

  Losses(Supplier<Collection<ReplicaHandle>> replicas, CorruptionRepairs repairs, Clock clock) {
    this.replicas = replicas;
    this.repairs = repairs;
    this.clock = clock;
  }

  /** Returns the number of corrupt or missing ranges of each partition that has any. */
  public Map<TopicPartition, Long> counts() {
    return repairs.unrepairedByPartition();
  }

  /**
   * Repeats the repairs of a replica, and reports what remains.
   *
   * @param accepts whether to accept that loss, which only the leader does
   * @return a stage that fails with a {@link ReplicaNotAvailableException} if a retry may succeed
   */
  public CompletionStage<Report> review(TopicPartition partition, boolean accepts) {
    if (!isBusy.compareAndSet(false, true)) {
      return CompletableFuture.failedStage(
          new ReplicaNotAvailableException("the node is still busy with an earlier request"));
    }
    return CompletableFuture.supplyAsync(() -> run(partition, accepts), repairs.threads())
        .whenComplete((_, _) -> isBusy.set(false));
  }

  private Report run(TopicPartition partition, boolean accepts) {
    ReplicaHandle replica =
        replicas.get().stream()
            .filter(each -> each.partition().equals(partition))
            .findAny()
            .orElse(null);
    try {
      if (replica == null || (accepts && replica.view().role() != ReplicaRole.LEADER)) {
        throw new IOException("its replicas or its leader are changing");
      }
      List<Corruption> found = repairs.repeat(replica);
      long start = replica.view().log().logStartOffset();
      return new Report(
          found.stream()
              .map(each ->
                  new Loss(
                      Math.max(start, each.firstOffset()), each.nextOffset(), each.description()))
              .toList(),
          accepts && !found.isEmpty() ? accept(replica, found) : List.of());
    } catch (IOException failure) {
      throw new ReplicaNotAvailableException(String.valueOf(failure.getMessage()), failure);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new ReplicaNotAvailableException("the node is stopping", interrupted);
    }
  }

  private List<LossAcceptance.Accepted> accept(ReplicaHandle replica, List<Corruption> found)
      throws IOException, InterruptedException {
    List<LossAcceptance.Accepted> accepted =
        LossAcceptance.run(
            replica,
            repairs.sourcesOf(replica, true),
            found.stream().map(Corruption::firstOffset).toList(),
            clock.wallClockMs());
    repairs.onAccepted(replica);
    for (LossAcceptance.Accepted each : accepted) {
      LOG.warn(
          "An operator has accepted the loss of offsets {} to {} of {}. The transactions that began"
              + " at these offsets are aborted in this partition: {}",
          each.firstOffset(),
          each.nextOffset() - 1,
          replica.partition(),
          each.abortedOffsets());
    }
    return accepted;
  }
}
