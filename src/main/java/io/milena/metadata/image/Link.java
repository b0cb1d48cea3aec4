package io.milena.metadata.image;

import io.milena.common.protocol.ClientKeys;
import java.util.Map;

/**
 * A cluster link, through which this cluster copies topics from another one, the source.
 *
 * @param sourceClusterId the ID of the source; the link rejects any other cluster at its addresses
 * @param clientSettings Kafka's client settings for the source. They contain its credentials, which
 *     only a secured cluster encrypts, and must never be logged or returned to a client.
 * @param topics the regular expression that the whole name of a topic must match
 * @param bytesPerSecond the limit for the records that each node transfers
 * @param sharedProducerIdEnd the exclusive end of the producer IDs that both clusters may have
 *     allocated
 */
public record Link(
    String name,
    String sourceClusterId,
    Map<String, String> clientSettings,
    String topics,
    long bytesPerSecond,
    long sharedProducerIdEnd) {

  /** The distance between the producer IDs of linked clusters, which no cluster ever exhausts. */
  public static final long PRODUCER_ID_DISTANCE = 1L << 40;

  public Link {
    clientSettings = ClientKeys.mapOf(clientSettings);
  }

  /** Returns the bootstrap addresses of the source. */
  public String source() {
    return clientSettings.getOrDefault("bootstrap.servers", "");
  }

  /** Returns a copy with other client settings. */
  public Link withClientSettings(Map<String, String> settings) {
    return new Link(name, sourceClusterId, settings, topics, bytesPerSecond, sharedProducerIdEnd);
  }

  @Override
  public String toString() {
    return "link " + name;
  }
}
