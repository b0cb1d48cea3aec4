package io.milena.group.heartbeat;

import io.milena.group.RecordType;
import io.milena.group.RecordValue;
import java.util.Set;
import java.util.function.Function;

/**
 * The records in which a type of group stores its members and their assignments.
 *
 * @param <T> the unit of assignment
 * @param currentValue creates a record of the type {@code current}
 * @param targetValue creates a record of the type {@code target}
 */
public record MemberRecords<T>(
    RecordType member,
    RecordType current,
    RecordType target,
    RecordType targetEpoch,
    Function<CurrentAssignment<T>, RecordValue> currentValue,
    Function<Set<T>, RecordValue> targetValue) {}
