package io.milena.metadata.config.group;

import java.util.List;

/**
 * The configuration of a consumer group (KIP-848).
 *
 * @param assignors the names of the server-side assignors, of which the first is the default
 */
public record ConsumerGroupConfig(
    MembershipConfig membership, List<String> assignors, MigrationPolicy migrationPolicy) {}
