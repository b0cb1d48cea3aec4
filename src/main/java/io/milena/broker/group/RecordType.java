package io.milena.broker.group;

import io.milena.broker.coordinator.RecordReader;

/**
 * A type of membership record in {@code __consumer_offsets}. Its key consists of the type's ID, the
 * group ID and, if the type is named, a second string such as a member ID.
 *
 * @param id the number that Kafka assigns to this type
 * @param owner the type of group that writes these records
 * @param isNamed whether the key has a second string, so that a group can have many such records
 * @param versionMax the highest value version that the decoder reads
 */
public record RecordType(
    int id, GroupType owner, boolean isNamed, int versionMax, Decoder decoder) {

  /** Deserializes the value of a record. */
  @FunctionalInterface
  public interface Decoder {
    /** Reads the fields that follow the version. */
    RecordValue read(RecordReader in, short version);
  }

  /** Returns a type of which a group has at most one record, with only version 0. */
  public static RecordType single(int id, GroupType owner, Decoder decoder) {
    return new RecordType(id, owner, false, 0, decoder);
  }

  /** Returns a type of which a group has one record for each name, with only version 0. */
  public static RecordType named(int id, GroupType owner, Decoder decoder) {
    return new RecordType(id, owner, true, 0, decoder);
  }

  /** Returns the key of a group's only record of this type. */
  public RecordKey key() {
    return new RecordKey(this, "");
  }

  /** Returns the key of the record with this name. */
  public RecordKey key(String name) {
    return new RecordKey(this, name);
  }
}
