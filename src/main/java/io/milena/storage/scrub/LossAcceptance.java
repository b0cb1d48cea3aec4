package io.milena.storage.scrub;

import io.milena.storage.LogCommand;
import io.milena.storage.LogCommand.AcceptLosses.Rewritten;
import io.milena.storage.SegmentSnapshot;
import io.milena.storage.batch.BatchHeader;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.batch.Fillers;
import io.milena.storage.compaction.CompactedSegmentWriter;
import io.milena.storage.producer.OpenTransactions;
import io.milena.storage.producer.OpenTransactions.Transaction;
import io.milena.storage.segment.LeaderEpochHistory;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LostRange;
import io.milena.storage.segment.Segment;
import io.milena.storage.segment.SegmentReader;
import io.milena.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * Makes a log whole again after an operator has accepted its losses. Each affected segment is
 * rewritten with its valid batches, and with these in the place of the others:
 *
 * <ol>
 *   <li>The original batches, as far as another replica or the bucket has them.
 *   <li>{@linkplain Fillers Empty batches} for the offsets that remain.
 *   <li>At their end, an abort marker for each transaction whose marker may have been among them.
 *       Its producer's next marker would otherwise decide it.
 * </ol>
 *
 * <p>The result is an ordinary log, so the acceptance is as durable as its records, and reaches the
 * other replicas and the bucket as they do. The methods block on the disk, on the log's owner and
 * on other replicas.
 */
public final class LossAcceptance {

  /**
   * Offsets whose records are given up.
   *
   * @param nextOffset the exclusive end
   * @param abortedOffsets the first offsets of the transactions that are aborted there
   */
  public record Accepted(long firstOffset, long nextOffset, List<Long> abortedOffsets) {}

  /** The evidence that a transaction has ended within a loss, the strongest first. */
  private enum Evidence {
    /** The corrupt bytes name its producer. */
    NAMED,
    /** Its producer has no later batch in its epoch. */
    ENDED,
    /** Its producer keeps its epoch across transactions, so a later batch may begin the next. */
    AMBIGUOUS,
    /** The next marker has the next epoch, so it is that of this transaction (KIP-890). */
    CONTINUED
  }

  private static final String RESTART = "its log is opened again, because a loss has been accepted";

  private final SegmentSnapshot log;
  private final RepairSources sources;
  private final List<Accepted> accepted = new ArrayList<>();

  private LossAcceptance(SegmentSnapshot log, RepairSources sources) {
    this.log = log;
    this.sources = sources;
  }

  /** Returns whether a log has failed only to be opened again after an acceptance. */
  public static boolean isRestart(LogFailedException failure) {
    return RESTART.equals(failure.getMessage());
  }

  /**
   * Accepts all losses in the segments with the given offsets, and in those with a {@link
   * LostRange}. The log is then opened again.
   *
   * @param offsets at least one offset
   * @return the offsets that no source had, in their order
   * @throws IOException if a source or the log is unavailable, or the log has changed meanwhile
   */
  public static List<Accepted> run(
      LogCommand.Owner owner, RepairSources sources, Collection<Long> offsets, long nowMs)
      throws IOException, InterruptedException {
    TreeSet<Long> all = new TreeSet<>(offsets);
    owner
        .execute(new LogCommand.GetSegments())
        .view()
        .losses()
        .forEach(loss -> all.add(loss.firstOffset()));
    var _ = owner.execute(new LogCommand.Seal(all.last(), nowMs));
    SegmentSnapshot log = owner.execute(new LogCommand.GetSegments());
    List<Integer> indexes = all.stream().map(log::indexOf).distinct().toList();
    LossAcceptance acceptance = new LossAcceptance(log, sources);
    LogFailedException restart = LogFailedException.ofRestart(log.directory(), RESTART);
    try {
      List<Rewritten> rewritten = new ArrayList<>();
      for (int index : indexes) {
        OpenTransactions open =
            owner.execute(new LogCommand.GetOpenTransactions(log.segment(index).baseOffset()));
        rewritten.add(acceptance.rewrite(index, open));
      }
      var _ = owner.execute(new LogCommand.AcceptLosses(log, rewritten, restart));
      throw new IOException("the log has changed meanwhile");
    } catch (IOException failure) {
      if (restart.equals(failure.getCause())) {
        return acceptance.accepted;
      }
      // After a failure of the log, its recovery needs these files to complete a swap.
      if (!(failure instanceof LogCommand.UnavailableException)) {
        for (int index : indexes) {
          CompactedSegmentWriter.delete(log.directory(), log.segment(index).baseOffset());
        }
      }
      throw failure;
    }
  }

  /** Receives the content of a segment in offset order. */
  private interface Visitor {
    /** Receives a valid batch, and returns whether to continue. */
    boolean onBatch(BatchHeader batch, int position) throws IOException;

    default void onCorruption(Corruption corruption) throws IOException {}
  }

  /** Returns false if the visitor has ended the walk. */
  private boolean walk(int index, Visitor visitor) throws IOException {
    try (SegmentVerifier verifier = SegmentVerifier.trusting(log, index)) {
      while (true) {
        BatchHeader batch = verifier.next();
        Corruption corruption = verifier.corruption();
        if (corruption != null) {
          visitor.onCorruption(corruption);
          verifier.skip(corruption);
        } else if (batch == null) {
          return true;
        } else if (!visitor.onBatch(batch, verifier.position() - batch.sizeBytes())) {
          return false;
        }
      }
    }
  }

  private Rewritten rewrite(int index, OpenTransactions open) throws IOException {
    if (log.isActive(index)) {
      throw new IOException("the log has changed meanwhile");
    }
    for (int earlier = log.indexOf(open.startOffset()); earlier < index; earlier++) {
      var _ =
          walk(
              earlier,
              (batch, _) -> {
                open.onBatch(batch);
                return true;
              });
    }
    Segment segment = log.segment(index);
    try (var writer =
        new CompactedSegmentWriter(
            log.directory(), segment.baseOffset(), log.indexIntervalBytes())) {
      Copy copy = new Copy(index, open, writer);
      var _ = walk(index, copy);
      writer.finish(segment.modifiedMs());
      return new Rewritten(
          SegmentSummary.ofCleaned(log.directory(), segment.baseOffset()),
          copy.keptBytes < segment.sizeBytes());
    }
  }

  /** Writes the new version of one segment. */
  private final class Copy implements Visitor {
    private final int index;
    private final Segment segment;
    private final LeaderEpochHistory epochs;
    private final OpenTransactions open;
    private final CompactedSegmentWriter writer;
    private long nextOffset;
    int keptBytes;

    Copy(int index, OpenTransactions open, CompactedSegmentWriter writer) throws IOException {
      this.index = index;
      this.segment = log.segment(index);
      this.epochs = log.reader(index).expected().epochs();
      this.open = open;
      this.writer = writer;
      this.nextOffset = segment.baseOffset();
    }

    @Override
    public boolean onBatch(BatchHeader batch, int position) throws IOException {
      write(SegmentReader.readFully(segment.channel(), position, batch.sizeBytes()));
      keptBytes += batch.sizeBytes();
      return true;
    }

    private void write(ByteBuffer batch) throws IOException {
      BatchHeader header = BatchHeader.read(batch, batch.position());
      open.onBatch(header);
      nextOffset = header.nextOffset();
      writer.append(batch);
    }

    @Override
    public void onCorruption(Corruption corruption) throws IOException {
      long end = Math.min(corruption.nextOffset(), log.endOffset(index));
      fill(Math.min(end, log.view().logStartOffset())); // These records have been deleted.
      boolean hasBorrowed = true;
      while (nextOffset < end && hasBorrowed) {
        hasBorrowed = borrow(end);
      }
      if (nextOffset >= end) {
        return;
      }
      long first = nextOffset;
      List<Transaction> aborted = undecided(corruption, end);
      fill(end - aborted.size());
      for (Transaction each : aborted) {
        write(
            Fillers.abort(
                    nextOffset, epochs.epochAt(nextOffset), each.producerId(), each.producerEpoch())
                .buffer());
      }
      accepted.add(
          new Accepted(first, end, aborted.stream().map(Transaction::firstOffset).toList()));
    }

    private void fill(long end) throws IOException {
      while (nextOffset < end) {
        long to = Math.min(end, epochs.nextStartAfter(nextOffset));
        for (MemoryRecords filler : Fillers.of(nextOffset, to, epochs.epochAt(nextOffset))) {
          write(filler.buffer());
        }
      }
    }

    /**
     * Writes the next batches from a source, and returns whether one had any. Compacted batches do
     * not qualify, because mixing the results of two compactions could restore a deleted key.
     */
    private boolean borrow(long end) throws IOException {
      long from = nextOffset;
      for (RepairSources.Source source : sources.list()) {
        VerifiedBatches offer = sources.read(source.nodeId(), from, true);
        if (offer.isAltered()) {
          throw new IOException("the response of node " + source.nodeId() + " was corrupted");
        }
        if (Math.max(offer.compactedOffset(), log.view().compaction().compactedOffset()) > from) {
          continue;
        }
        ByteBuffer bytes = offer.bytes().slice();
        for (int at = 0; RepairRules.isValidBatch(bytes, at); ) {
          BatchHeader batch = BatchHeader.read(bytes, at);
          if (batch.baseOffset() == nextOffset
              && batch.nextOffset() <= end
              && batch.leaderEpoch() == epochs.epochAt(batch.lastOffset())) {
            write(bytes.slice(at, batch.sizeBytes()));
          }
          at += batch.sizeBytes();
        }
        if (nextOffset > from) {
          return true;
        }
      }
      return false;
    }

    /** Returns the transactions to abort. Each lost offset can have ended only one. */
    private List<Transaction> undecided(Corruption corruption, long end) throws IOException {
      List<Transaction> candidates = open.list();
      if (candidates.isEmpty()
          || !LostRange.mayHaveHadMarker(segment, corruption.position(), corruption.sizeBytes())) {
        return List.of();
      }
      Map<Long, Evidence> evidence = evidence(candidates, index, end);
      if (corruption.sizeBytes() >= BatchLayout.HEADER_BYTES) {
        ByteBuffer header =
            SegmentVerifier.storedBytes(segment, corruption.position(), BatchLayout.HEADER_BYTES);
        evidence.computeIfPresent(
            BatchLayout.producerId(header, 0),
            (_, known) -> known == Evidence.CONTINUED ? known : Evidence.NAMED);
      }
      return candidates.stream()
          .filter(each -> evidence.get(each.producerId()) != Evidence.CONTINUED)
          .sorted(
              Comparator.comparing(
                  each -> evidence.getOrDefault(each.producerId(), Evidence.ENDED)))
          .limit(end - nextOffset)
          .toList();
    }
  }

  /** Reads the log from an offset on, until each producer has a marker or another epoch. */
  private Map<Long, Evidence> evidence(List<Transaction> open, int index, long from)
      throws IOException {
    Map<Long, Evidence> evidence = new HashMap<>();
    Map<Long, Transaction> pending = new HashMap<>();
    for (Transaction each : open) {
      evidence.put(each.producerId(), Evidence.ENDED);
      pending.put(each.producerId(), each);
    }
    Visitor visitor =
        (batch, _) -> {
          Transaction own = batch.baseOffset() < from ? null : pending.get(batch.producerId());
          if (own != null) {
            int newerBy = batch.producerEpoch() - own.producerEpoch();
            if (newerBy == 0) {
              evidence.put(own.producerId(), Evidence.AMBIGUOUS);
            } else if (newerBy == 1 && batch.control()) {
              evidence.put(own.producerId(), Evidence.CONTINUED);
            }
            if (newerBy != 0 || batch.control()) {
              pending.remove(own.producerId());
            }
          }
          return !pending.isEmpty();
        };
    for (int i = index; walk(i, visitor) && !log.isActive(i); ) {
      i++;
    }
    return evidence;
  }
}
