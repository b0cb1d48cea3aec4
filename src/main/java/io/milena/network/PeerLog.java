package io.milena.network;

import io.milena.common.Clock;
import io.milena.common.RateLimitedLog;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs warnings about peers, with a rate limit per address. Every failed connection is normally
 * logged, but a client in a reconnect loop cannot fill the disk. This class is thread-safe.
 */
public final class PeerLog extends RateLimitedLog {

  private static final Logger log = LoggerFactory.getLogger("io.milena.network");

  /** The code locations whose stack trace has been logged. The size of the code bounds this set. */
  private final Set<String> traced = ConcurrentHashMap.newKeySet();

  /** Creates a log whose summaries are run by {@code afterInterval}. */
  public PeerLog(Clock clock, Consumer<Runnable> afterInterval) {
    super(clock, afterInterval, log::warn);
  }

  /** Logs a warning, or only counts it if the address has exceeded its rate limit. */
  public void warn(String address, String message) {
    log(address, message);
  }

  /**
   * Logs an internal error. The stack trace is logged only once per code location, because a client
   * that triggers the error could repeat it at will.
   */
  void failed(String address, String message, @Nullable Throwable cause) {
    if (cause != null && traced.add(codeLocation(cause))) {
      log.error("{}", message, cause);
    } else {
      warn(address, message + ": " + cause);
    }
  }

  private static String codeLocation(Throwable cause) {
    StackTraceElement[] trace = cause.getStackTrace();
    return cause.getClass().getName() + (trace.length == 0 ? "" : " at " + trace[0]);
  }
}
