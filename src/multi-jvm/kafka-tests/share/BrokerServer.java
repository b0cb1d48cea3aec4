package kafka.server;

import kafka.server.metadata.KRaftMetadataCache;

/** The part of a broker that the setup of ShareConsumerTest uses. */
public record BrokerServer(KRaftMetadataCache metadataCache) {}
