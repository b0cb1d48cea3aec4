package io.milena.link.control;

import io.milena.link.Difference;
import java.util.List;

/** Ends a command that would leave something behind that the operator has not accepted. */
final class DifferencesException extends RuntimeException {
  private static final long serialVersionUID = 1;

  final transient List<Difference> differences;

  DifferencesException(List<Difference> differences) {
    super(differences.getFirst().problem());
    this.differences = differences;
  }
}
