package org.apache.kafka.common.utils;

/**
 * Kafka 4.4 has moved this class, by which connectors that were built before tell their version,
 * among them Kafka's own for files and MirrorMaker. With it here they run in a worker unmodified.
 */
public final class AppInfoParser {

  private AppInfoParser() {}

  /** That of kafka-clients. */
  public static String getVersion() {
    return org.apache.kafka.common.utils.internals.AppInfoParser.getVersion();
  }
}
