package io.milena.metadata.config.group;

/**
 * The dead-letter settings of a share group (KIP-1191).
 *
 * @param topic the dead-letter topic, or an empty string if the group has none
 * @param copiesRecord whether a dead letter contains the key and value of the original record
 * @param autoCreatesTopic whether the node may create the topic if it is missing
 * @param configuredBy identifies the client that made these settings. A record's content may be
 *     copied only if that client may read the record.
 */
public record DeadLetterConfig(
    String topic, boolean copiesRecord, boolean autoCreatesTopic, String configuredBy) {}
