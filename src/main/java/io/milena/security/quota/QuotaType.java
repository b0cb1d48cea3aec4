package io.milena.security.quota;

import java.util.Locale;

/** The types of quota, with Kafka's names. */
public enum QuotaType {
  /** The bytes of Produce requests per second. */
  PRODUCER_BYTE_RATE,
  /** The bytes of Fetch responses per second. */
  CONSUMER_BYTE_RATE,
  /** The percentage of network thread time; 100 is one fully used thread (KIP-124). */
  REQUEST_PERCENTAGE,
  /** The partitions created or deleted per second (KIP-599). */
  CONTROLLER_MUTATION_RATE,
  /** The new connections per second from one IP address (KIP-612). */
  CONNECTION_CREATION_RATE;

  private final String key = name().toLowerCase(Locale.ROOT);

  /** Returns the name that requests and tools use. */
  public String key() {
    return key;
  }
}
