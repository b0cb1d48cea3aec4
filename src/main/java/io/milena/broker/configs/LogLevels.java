package io.milena.broker.configs;

import java.util.List;
import java.util.Map;

/**
 * The levels of this node's loggers, which are the configuration of its BROKER_LOGGER resource
 * (KIP-412). Changes last until the process exits. Implementations are thread-safe.
 */
public interface LogLevels {

  /** The name of the root logger. */
  String ROOT = "root";

  /** Kafka's levels, and OFF. FATAL has the same effect as OFF, because no event has that level. */
  List<String> LEVELS = List.of("OFF", "FATAL", "ERROR", "WARN", "INFO", "DEBUG", "TRACE");

  /** Returns the effective level of every logger, sorted by name. */
  Map<String, String> levels();

  /** Sets the level of an existing logger, and thereby of its descendants that have none. */
  void set(String logger, String level);

  /** Restores the level that an existing logger had at startup. */
  void reset(String logger);
}
