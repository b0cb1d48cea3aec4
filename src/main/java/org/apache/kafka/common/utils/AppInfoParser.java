package org.apache.kafka.common.utils;

/**
 * Replaces a class that Kafka 4.4 moved to another package. Connectors built for earlier releases,
 * including Kafka's file connectors and MirrorMaker, call it to report their version. It lets them
 * run in a worker unmodified.
 */
public final class AppInfoParser {

  private AppInfoParser() {}

  /** Returns the version of kafka-clients. */
  public static String getVersion() {
    return org.apache.kafka.common.utils.internals.AppInfoParser.getVersion();
  }
}
