package io.milena.schema;

import java.util.Arrays;
import java.util.Optional;

/**
 * The compatibility that a new version of a subject must have. Backward means that the new schema
 * can read data written with earlier ones. Forward means that earlier schemas can read data written
 * with the new one.
 */
public enum CompatibilityLevel {
  NONE(false, false, false),
  BACKWARD(true, false, false),
  BACKWARD_TRANSITIVE(true, false, true),
  FORWARD(false, true, false),
  FORWARD_TRANSITIVE(false, true, true),
  FULL(true, true, false),
  FULL_TRANSITIVE(true, true, true);

  final boolean isBackward;
  final boolean isForward;

  /** Whether all earlier versions are checked, not only the latest. */
  final boolean isTransitive;

  CompatibilityLevel(boolean isBackward, boolean isForward, boolean isTransitive) {
    this.isBackward = isBackward;
    this.isForward = isForward;
    this.isTransitive = isTransitive;
  }

  /** Finds a level by its name, ignoring case. */
  public static Optional<CompatibilityLevel> of(String name) {
    return Arrays.stream(values()).filter(level -> level.name().equalsIgnoreCase(name)).findFirst();
  }
}
