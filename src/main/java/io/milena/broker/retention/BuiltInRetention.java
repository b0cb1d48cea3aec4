package io.milena.broker.retention;

import io.milena.broker.monitor.Hold;
import io.milena.broker.monitor.Reader;
import io.milena.broker.retention.RetentionApi.Expiring;
import io.milena.broker.retention.RetentionApi.Report;
import io.milena.broker.retention.RetentionApi.Request;
import io.milena.common.Clock;
import io.milena.replication.ExpiringLog;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.storage.batch.LogConfig;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Applies the built-in retention to the partitions that this node leads. A record is deleted only
 * if its timestamp has expired, a replica or the bucket has had it for as long, and no reader needs
 * it. Followers never apply this retention, so none starts later than its leader.
 *
 * <p>One thread at a time may call {@link #check}.
 */
public final class BuiltInRetention {

  /** The built-in retention period. */
  public static final long PERIOD_MS = LogConfig.DEFAULTS.retentionMs();

  /** How long the readers' positions justify deletions. The others wait for the next check. */
  private static final Duration POSITIONS_VALID = Duration.ofMinutes(1);

  private static final Duration DELETION_TIMEOUT = Duration.ofSeconds(10);

  /**
   * The result of a check.
   *
   * @param holds the expired records that were kept for a reader
   * @param problem why other expired records were kept, or null
   */
  public record Outcome(List<Hold> holds, @Nullable String problem) {}

  /** A partition during one leader epoch, in which its offsets keep their records. */
  private record Term(Expiring partition, int leaderEpoch) {}

  /**
   * A partition that has records with expired timestamps.
   *
   * @param datedOffset the end of those records
   */
  private record Candidate(ExpiringLog log, Term term, long datedOffset) {}

  private final RetentionNode node;
  private final RetentionReporter reporter;

  /** The offsets below which records are known to be old, which saves requests to the bucket. */
  private final Map<Term, Long> appended = new HashMap<>();

  private @Nullable String problem;

  public BuiltInRetention(RetentionNode node, RetentionReporter reporter) {
    this.node = node;
    this.reporter = reporter;
  }

  /** Deletes what has expired, and blocks meanwhile. It sends no request if nothing may have. */
  public Outcome check() {
    problem = null;
    long nowMs = node.clock().expiryTimeMs();
    long cutoffMs = nowMs - PERIOD_MS;
    List<Candidate> candidates = nowMs == Clock.NO_EXPIRY ? List.of() : candidates(cutoffMs);
    List<Hold> holds = candidates.isEmpty() ? List.of() : expire(candidates, cutoffMs);
    return new Outcome(holds, problem);
  }

  private List<Candidate> candidates(long cutoffMs) {
    Map<Term, Long> known = Map.copyOf(appended);
    appended.clear();
    List<Candidate> candidates = new ArrayList<>();
    for (ExpiringLog log : node.logs()) {
      ReplicaView view = log.view();
      if (view.role() != ReplicaRole.LEADER || !log.hasBuiltInRetention()) {
        continue;
      }
      try {
        long dated = log.datedBefore(cutoffMs, view.highWatermark());
        long start = log.startOffset();
        if (dated > start) {
          Term term = new Term(new Expiring(log.topicId(), log.partition()), view.leaderEpoch());
          candidates.add(new Candidate(log, term, dated));
          long from = Math.max(start, known.getOrDefault(term, 0L));
          appended.put(term, log.uploadedBefore(cutoffMs, from, dated));
        }
      } catch (IOException failure) {
        onFailure(log, failure);
      }
    }
    return candidates;
  }

  private List<Hold> expire(List<Candidate> candidates, long cutoffMs) {
    long startNanos = node.clock().monotonicNanos();
    List<Expiring> partitions = candidates.stream().map(each -> each.term().partition()).toList();
    Survey survey = Survey.take(node, new Request(partitions, List.of(), cutoffMs));
    Optional<String> incomplete = survey.whyIncomplete(node, reporter::storesReadersIn);
    if (incomplete.isPresent()) {
      problem = "the positions of the readers are unknown (" + incomplete.get() + ")";
      return List.of();
    }
    Map<TopicPartition, Reader> readers = survey.readers();
    Map<TopicPartition, Long> written = survey.highest(Report::written);
    List<Hold> holds = new ArrayList<>();
    for (Candidate each : candidates) {
      ExpiringLog log = each.log();
      long old = appended.merge(each.term(), written.getOrDefault(log.partition(), 0L), Math::max);
      try {
        long expired = log.datedBefore(cutoffMs, Math.min(old, each.datedOffset()));
        Reader reader = readers.get(log.partition());
        long end = expired;
        if (reader != null && reader.offset() < expired) {
          end = log.datedBefore(cutoffMs, reader.offset());
          if (end < expired) {
            holds.add(hold(log, reader, end, expired));
          }
        }
        if (end > log.startOffset()
            && node.clock().monotonicNanos() - startNanos < POSITIONS_VALID.toNanos()) {
          var deletion = log.expire(each.term().leaderEpoch(), end).toCompletableFuture();
          node.clock().orTimeout(deletion, DELETION_TIMEOUT).join();
        }
      } catch (IOException | CompletionException failure) {
        onFailure(log, failure);
      }
    }
    return List.copyOf(holds);
  }

  private static Hold hold(ExpiringLog log, Reader reader, long from, long to) {
    long local = Math.max(from, log.view().log().logStartOffset());
    return new Hold(
        reader,
        to - Math.max(from, reader.offset()),
        local < to ? log.view().log().availableBytes(local, to) : 0);
  }

  private void onFailure(ExpiringLog log, Exception failure) {
    problem = log.partition() + ": " + Errors.maybeUnwrapException(failure);
  }
}
