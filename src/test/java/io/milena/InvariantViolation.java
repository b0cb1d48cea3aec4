package io.milena;

import java.util.List;

/**
 * A violation of a guarantee to clients: a record was lost, duplicated, changed or reordered, two
 * nodes contradict each other, or a request stopped a node. It always blocks a release.
 */
public final class InvariantViolation extends AssertionError {

  private static final long serialVersionUID = 1;

  /** Creates the error. The cause may be null. */
  public InvariantViolation(String message, Throwable cause) {
    super(message, cause);
  }

  /** Fails if there are any violations. */
  public static void assertNone(String location, List<String> violations) {
    if (!violations.isEmpty()) {
      throw new InvariantViolation(location + ":\n" + String.join("\n", violations), null);
    }
  }
}
