package io.milena.broker.group;

/**
 * Identifies a membership record within its group.
 *
 * @param name the part of the key that follows the group ID, such as a member ID; empty if a group
 *     has only one record of this type
 */
public record RecordKey(RecordType type, String name) {}
