package io.milena.sql.recovery;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decides which of the servers that share their checkpoints is active. Each server reads one {@link
 * Claim} regularly, and writes it without a condition, so two servers can be active for a moment.
 * That is safe, because {@link Checkpoints#begin} fences the job of each query.
 *
 * <p>This class is deterministic and does no I/O. It compares only the times of one server, which
 * are in milliseconds.
 */
public final class Leadership {

  /** The interval at which a server reads the claim, and at which the active one renews it. */
  public static final long INTERVAL_MS = 2_000;

  /** A standby takes over after it has seen the same claim for this long. */
  public static final long TIMEOUT_MS = 10_000;

  /**
   * The content of the shared file.
   *
   * @param term increases with each takeover
   * @param process a random ID, which changes with each start of a server
   * @param directory the ID of the server's own directory
   * @param renewals makes each write differ from the previous one
   * @param isReleased whether the server has stopped its queries and is about to exit
   */
  public record Claim(
      long term, String process, String directory, long renewals, boolean isReleased) {

    private boolean outranks(Claim other) {
      return term == other.term ? process.compareTo(other.process) > 0 : term > other.term;
    }

    private Claim next(boolean releases) {
      return new Claim(term, process, directory, renewals + 1, releases);
    }
  }

  /** The roles of a server. */
  public enum Role {
    STANDBY,
    /** The server has written a claim, and has not read it back yet. */
    CANDIDATE,
    ACTIVE,
    /** Another server has taken over. This role is final. */
    DEPOSED
  }

  private Role role = Role.STANDBY;
  private Claim own;
  private @Nullable Claim seen;
  private boolean hasRead;
  private long unchangedSinceMs;
  private long readMs;
  private long highestTerm;

  public Leadership(String process, String directory) {
    this.own = new Claim(0, process, directory, 0, false);
  }

  public Role role() {
    return role;
  }

  /**
   * Handles a successful read.
   *
   * @param stored null if there is no claim
   * @return the claim to write, if any
   */
  public @Nullable Claim onRead(@Nullable Claim stored, long nowMs) {
    boolean isOwn = stored != null && stored.process().equals(own.process());
    role =
        switch (role) {
          case STANDBY, CANDIDATE -> {
            if (isOwn) {
              yield Role.ACTIVE;
            } else if (isVacant(stored, nowMs)) {
              own = new Claim(highestTerm + 1, own.process(), own.directory(), 0, false);
              yield Role.CANDIDATE;
            }
            yield Role.STANDBY;
          }
          case ACTIVE -> stored != null && stored.outranks(own) ? Role.DEPOSED : Role.ACTIVE;
          case DEPOSED -> Role.DEPOSED;
        };
    own = own.next(false);
    return role == Role.CANDIDATE || role == Role.ACTIVE ? own : null;
  }

  private boolean isVacant(@Nullable Claim stored, long nowMs) {
    // An outage that has kept this server from reading may have kept the other from writing.
    if (!hasRead || !Objects.equals(stored, seen) || nowMs - readMs > TIMEOUT_MS / 2) {
      unchangedSinceMs = nowMs;
    }
    boolean isFirstRead = !hasRead;
    hasRead = true;
    readMs = nowMs;
    seen = stored;
    if (stored == null) {
      return true;
    }
    highestTerm = Math.max(highestTerm, stored.term());
    // Only one process can use a directory, so its previous one has exited.
    return stored.isReleased()
        || (isFirstRead && stored.directory().equals(own.directory()))
        || nowMs - unchangedSinceMs >= TIMEOUT_MS;
  }

  /**
   * Gives up the role. Returns the claim that lets a standby take over at once, if it was active.
   */
  public @Nullable Claim release() {
    boolean wasActive = role == Role.ACTIVE;
    role = Role.DEPOSED;
    return wasActive ? own.next(true) : null;
  }
}
