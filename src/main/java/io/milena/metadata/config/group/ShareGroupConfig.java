package io.milena.metadata.config.group;

import io.milena.metadata.config.OffsetReset;
import org.apache.kafka.common.IsolationLevel;

/**
 * The configuration of a share group (KIP-932).
 *
 * @param autoOffsetReset where the group starts in a topic that it has not consumed before
 * @param isolationLevel whether the records of open and aborted transactions are delivered
 * @param recordLockDurationMs how long a lock lasts unless it is renewed
 * @param deliveryCountLimit the maximum number of delivery attempts for a record
 * @param partitionMaxRecordLocks the maximum number of locked records in one partition
 * @param isRenewEnabled whether consumers may renew their locks (KIP-1222)
 * @param maxRecordsPerFetch a strict limit on the records that one fetch acquires, or {@link
 *     Integer#MAX_VALUE} for none
 * @param retryBackoffMs the delay before the second delivery, which doubles with each further
 *     attempt; 0 disables backoff
 * @param retryBackoffMaxMs the maximum delay between two deliveries
 * @param isDelayEnabled whether headers can delay the delivery of a record
 * @param delayMaxMs the longest delay that a record may request
 * @param isExpiryEnabled whether a header can make a record expire
 * @param isOrderedByKey whether records with the same key are processed one at a time, in order
 * @param blocksKeyOnFailure whether a key stays blocked after one of its records has failed for
 *     good
 * @param filter the condition that a record must meet to be delivered, or an empty string for none
 */
public record ShareGroupConfig(
    MembershipConfig membership,
    OffsetReset autoOffsetReset,
    IsolationLevel isolationLevel,
    int recordLockDurationMs,
    int deliveryCountLimit,
    int partitionMaxRecordLocks,
    boolean isRenewEnabled,
    int maxRecordsPerFetch,
    long retryBackoffMs,
    long retryBackoffMaxMs,
    boolean isDelayEnabled,
    long delayMaxMs,
    boolean isExpiryEnabled,
    boolean isOrderedByKey,
    boolean blocksKeyOnFailure,
    String filter,
    DeadLetterConfig deadLetters) {}
