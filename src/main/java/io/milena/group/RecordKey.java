package io.milena.group;

/**
 * Identifies a membership record within its group.
 *
 * @param name the second string of the key, such as a member ID, or empty if the type has none
 */
public record RecordKey(RecordType type, String name) {}
