package io.milena.share;

/**
 * A consumer that can hold locks.
 *
 * @param id what the consumer must present to acknowledge its records: its user name, with the
 *     member ID of a Kafka client or the random part of a receipt
 * @param clientId the client ID, which appears in dead letters
 */
public record LockOwner(String id, String clientId) {}
