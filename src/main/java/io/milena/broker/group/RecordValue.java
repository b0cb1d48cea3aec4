package io.milena.broker.group;

import io.milena.broker.coordinator.RecordWriter;

/** The immutable value of a membership record. */
public interface RecordValue {

  /** Returns the version in which the value is written. */
  default int version() {
    return 0;
  }

  /** Writes the fields that follow the version. */
  void write(RecordWriter out);
}
