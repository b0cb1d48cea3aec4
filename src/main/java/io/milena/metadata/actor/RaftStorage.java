package io.milena.metadata.actor;

import io.milena.common.files.AtomicFileWriter;
import io.milena.common.files.ResourceShortage;
import io.milena.metadata.journal.JournalCorruptedException;
import io.milena.metadata.journal.JournalFiles;
import io.milena.metadata.raft.DurableState;
import io.milena.metadata.raft.Marker;
import io.milena.metadata.raft.Membership;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides from the files in a data directory how its metadata quorum member starts: as a new
 * member, from its journal, or as a recovering member that has lost its journal.
 *
 * <p>The journal is in the subdirectory {@code metadata}. The {@linkplain #MARKER_FILE marker} is
 * outside of it and records how far the journal reaches, which distinguishes lost events from a
 * torn write. The methods block, and are thread-safe.
 */
public final class RaftStorage {

  /** The name of the marker file in the data directory. */
  public static final String MARKER_FILE = "metadata-marker";

  private static final Logger LOG = LoggerFactory.getLogger(RaftStorage.class);

  /** The node's past, as its other files indicate it. */
  public sealed interface Past {
    /**
     * The node has never completed a start. This is disregarded if it has a journal or a marker.
     *
     * @param initial the same membership on all voters of a new quorum, or {@link Membership#EMPTY}
     *     on a node that joins
     * @param historyId a random number if the node bootstraps a quorum alone, and otherwise {@link
     *     io.milena.metadata.raft.HardState#NO_HISTORY_ID}
     */
    record None(Membership initial, long historyId) implements Past {}

    /** The node has run, and knows no other node. */
    record Alone() implements Past {}

    /** The node has run in a cluster with other nodes. */
    record WithOthers() implements Past {}
  }

  /** Thrown if the journal is corrupt and no other node is certain to have its entries. */
  public static final class UnrecoverableException extends RuntimeException {
    private static final long serialVersionUID = 1;

    UnrecoverableException(String damage, Optional<Path> marker) {
      super(
          "the metadata of this node is corrupt: "
              + damage
              + ". The node is the only voter or knows no other node, so it cannot recover:"
              + " restore a backup. If it does belong to a cluster with other voters, start it with"
              + " --join"
              + marker
                  .map(file ->
                      ". To accept an older or shortened journal and lose the later metadata"
                          + " changes, delete "
                          + file)
                  .orElse(""));
    }
  }

  private final MarkerFile file;
  private final Past past;

  /** The latest marker, or empty if the node has never stored anything. */
  private Optional<Marker> marker = Optional.empty();

  /** The fingerprint that a replay of the whole journal must produce, if it is known. */
  private long fingerprint = MarkerFile.NO_FINGERPRINT;

  private boolean isRestored;
  private boolean hasWarned;

  private RaftStorage(MarkerFile file, Past past) {
    this.file = file;
    this.past = past;
  }

  /**
   * Verifies the files, and sets a corrupt journal aside. The journal must not be open.
   *
   * @throws UnrecoverableException if the node is the only voter and its journal is corrupt
   */
  public static RaftStorage open(Path dataDirectory, Past past) throws IOException {
    var storage = new RaftStorage(new MarkerFile(dataDirectory.resolve(MARKER_FILE)), past);
    storage.verify(dataDirectory.resolve("metadata"));
    return storage;
  }

  private synchronized void verify(Path journal) throws IOException {
    Optional<MarkerFile.Content> stored = file.read();
    boolean hasFile = Files.exists(file.path());
    // Without an intact marker, nothing shows that the journal is the original.
    isRestored = !file.isIntact() || file.isRestored();
    if (hasFile && !file.isIntact()) {
      LOG.warn("{} is corrupt or was not written completely; it will be rewritten", file.path());
    }
    Marker known = stored.map(MarkerFile.Content::marker).orElse(Marker.INITIAL);
    if (!file.isIntact()) {
      known = known.withUnknownRun();
    }
    long acknowledged = stored.map(MarkerFile.Content::sequenceNumber).orElse(0L);
    String damage;
    try {
      long last = JournalFiles.verify(journal, RaftJournal.PERSISTENCE_ID, acknowledged);
      if (last > 0 || known.isRecovering()) {
        // A marker that lags the journal still has the last run that the other voters have seen,
        // because a member sends its messages only after it has written both.
        marker = Optional.of(known);
        if (stored.isPresent() && last == acknowledged) {
          fingerprint = stored.get().fingerprint();
        }
        return;
      }
      if (!hasFile && past instanceof Past.None) {
        return;
      }
      damage = "the journal in " + journal + " is empty or missing";
    } catch (JournalCorruptedException corrupt) {
      damage = String.valueOf(corrupt.getMessage());
    }
    if (stored.isPresent() ? known.isSoleVoter() : !mayHaveOthers()) {
      throw new UnrecoverableException(damage, stored.map(_ -> file.path()));
    }
    Path aside = JournalFiles.createAside(journal, "corrupt");
    setAside(file, known, journal, aside);
    marker = Optional.of(known.recovering());
    LOG.error(
        "The metadata of this node is corrupt: {}. The files were moved to {}, and the node copies"
            + " the metadata from the other voters. Check the disk",
        damage,
        aside);
  }

  /**
   * Sets the journal and the marker aside, so that the node copies the metadata from the other
   * voters at its next start. The journal must not be open.
   *
   * @return the directory that contains the old files
   */
  public static Path discard(Path dataDirectory) throws IOException {
    var file = new MarkerFile(dataDirectory.resolve(MARKER_FILE));
    Path journal = dataDirectory.resolve("metadata");
    Path aside = JournalFiles.createAside(journal, "discarded");
    AtomicFileWriter.write(aside.resolve(MARKER_FILE), Files.readAllBytes(file.path()));
    setAside(file, Marker.INITIAL.withUnknownRun(), journal, aside);
    return aside;
  }

  private static void setAside(MarkerFile file, Marker known, Path journal, Path aside)
      throws IOException {
    // A crash between these steps leaves a marker that the journal cannot satisfy.
    file.write(Long.MAX_VALUE, known.recovering(), MarkerFile.NO_FINGERPRINT);
    JournalFiles.setAside(journal, aside);
    file.write(0, known.recovering(), MarkerFile.NO_FINGERPRINT);
  }

  /**
   * Makes the next start treat the journal as corrupt. A journal that replaces a corrupt one reuses
   * its sequence numbers, so only the replay can reveal a file that was restored from the earlier
   * one.
   */
  public synchronized void onMismatch(DurableState.MismatchException mismatch) {
    try {
      file.write(Long.MAX_VALUE, marker.orElse(Marker.INITIAL), MarkerFile.NO_FINGERPRINT);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    LOG.error(
        "The snapshots and events of the metadata journal do not belong together, probably because"
            + " only some of its files were restored ({}). Restart the node, so that it copies"
            + " the metadata from the other voters",
        mismatch.getMessage());
  }

  private boolean mayHaveOthers() {
    return switch (past) {
      case Past.None none -> none.initial().voters().size() != 1;
      case Past.Alone _ -> false;
      case Past.WithOthers _ -> true;
    };
  }

  /** Returns whether the marker shows that the quorum has other members. */
  public synchronized boolean hasPeers() {
    return marker.map(Marker::hasPeers).orElse(false);
  }

  /**
   * Returns the state with which the member starts.
   *
   * @param replayed the result of replaying the journal on a state without a membership
   * @throws DurableState.MismatchException if the member never had this state
   */
  public synchronized DurableState startingState(DurableState replayed) {
    if (!replayed.hasOrderedEpochs()
        || (fingerprint != MarkerFile.NO_FINGERPRINT && fingerprint != replayed.fingerprint())) {
      throw new DurableState.MismatchException("the replayed state is not the one that was stored");
    }
    if (marker.isEmpty()
        && replayed.isNew()
        && past instanceof Past.None(Membership initial, long historyId)) {
      return DurableState.initial(initial, historyId);
    }
    DurableState state = replayed.with(marker.orElse(Marker.INITIAL));
    return isRestored ? state.restored() : state;
  }

  /**
   * Stores the marker of a change, after the journal has stored the rest of it.
   *
   * @param sequenceNumber the sequence number of the journal's last event
   * @param state the journal's state after that event
   */
  public synchronized void mark(long sequenceNumber, Marker newMarker, DurableState state)
      throws IOException {
    marker = Optional.of(newMarker);
    fingerprint = MarkerFile.NO_FINGERPRINT;
    try {
      file.write(sequenceNumber, newMarker, state.fingerprint());
    } catch (IOException failure) {
      // A node must start on a full disk, so that topics can be deleted.
      if (file.isIntact() || ResourceShortage.of(failure) == null) {
        throw failure;
      }
      if (!hasWarned) {
        hasWarned = true;
        LOG.warn(
            "Cannot create {}; the next change will try again: {}",
            file.path(),
            failure.toString());
      }
    }
  }
}
