package io.milena.node.monitoring;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import io.milena.broker.configs.LogLevels;
import io.milena.security.ClusterSecret;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** The levels of the loggers of a Logback context. This class is thread-safe. */
public final class LogbackLevels implements LogLevels {

  private static final LogbackLevels OF_PROCESS =
      new LogbackLevels(
          LoggerFactory.getILoggerFactory() instanceof LoggerContext context
              ? context
              : new LoggerContext());

  private final LoggerContext context;

  /** The levels that the changed loggers had at startup; null if they inherited it. */
  private final Map<String, @Nullable Level> originals = new HashMap<>();

  public LogbackLevels(LoggerContext context) {
    this.context = context;
  }

  /** Returns the levels of this process, which outlive a node's incarnation. */
  public static LogbackLevels ofProcess() {
    return OF_PROCESS;
  }

  @Override
  public Map<String, String> levels() {
    Map<String, String> levels = new TreeMap<>();
    for (Logger logger : context.getLoggerList()) {
      boolean isRoot = logger.getName().equals(Logger.ROOT_LOGGER_NAME);
      // Akka names some loggers after the actor system, whose name is a secret.
      if (ClusterSecret.maskSystemName(logger.getName()).equals(logger.getName())) {
        levels.put(isRoot ? ROOT : logger.getName(), logger.getEffectiveLevel().toString());
      }
    }
    return levels;
  }

  @Override
  public synchronized void set(String name, String level) {
    Logger logger = context.getLogger(name);
    if (!originals.containsKey(name)) {
      originals.put(name, logger.getLevel());
    }
    logger.setLevel(Level.toLevel(level, Level.OFF));
  }

  @Override
  public synchronized void reset(String name) {
    if (originals.containsKey(name)) {
      context.getLogger(name).setLevel(originals.remove(name));
    }
  }
}
