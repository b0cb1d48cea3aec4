package io.milena.schema;

import java.util.Arrays;
import java.util.Optional;

/** The mode of a subject, which determines the operations that it allows. */
public enum Mode {
  READWRITE,
  READONLY,
  /** Read-only, regardless of the mode of an individual subject. */
  READONLY_OVERRIDE,
  /**
   * Schemas are imported from another registry with their IDs and versions, and are not checked.
   */
  IMPORT;

  static Optional<Mode> of(String name) {
    return Arrays.stream(values()).filter(mode -> mode.name().equalsIgnoreCase(name)).findFirst();
  }
}
