package io.milena.node.certificates;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The step of a {@link CaRotation} that a node has reached, and the rules for its next step. Nodes
 * can communicate as long as they are at most one step apart.
 *
 * @param authorityId identifies the new CA without revealing its key
 */
public record RotationState(Step step, String authorityId) {

  /** The steps, in order. Each takes one rolling restart. */
  public enum Step {
    /** The node presents the old credentials, and also accepts the new ones. */
    TRUST,
    /** The node presents the new credentials, and still accepts the old ones from other nodes. */
    SWITCH,
    /** The node accepts only the new credentials. */
    RETIRE,
    /** The node accepts tokens again, after the operator has reviewed the users and ACLs. */
    FINISH;

    static Optional<Step> parse(String text) {
      return Stream.of(values()).filter(step -> step.toString().equals(text)).findAny();
    }

    boolean isBefore(Step other) {
      return compareTo(other) < 0;
    }

    Step next() {
      return Stream.of(values()).filter(this::isBefore).findFirst().orElse(this);
    }

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Parses the result of {@link #text}, and returns empty for any other text. */
  static Optional<RotationState> parse(String text) {
    String[] parts = text.strip().split(" ", -1);
    return parts.length == 2
        ? Step.parse(parts[0]).map(step -> new RotationState(step, parts[1]))
        : Optional.empty();
  }

  /** Returns the form in which a node stores and registers its state. */
  public String text() {
    return step + " " + authorityId;
  }

  /**
   * Returns the nodes that prevent the next step, because they have not reached this one.
   *
   * @param nodes the {@link #text} of each registered node, or an empty string if it has none
   */
  List<Integer> nodesBehind(Map<Integer, String> nodes) {
    // Every node has switched before any retires, so by then a node without a state has finished.
    return select(nodes, other -> other.isBefore(step), step.isBefore(Step.RETIRE));
  }

  /** Returns the nodes that have reached a later step. */
  List<Integer> nodesAhead(Map<Integer, String> nodes) {
    return select(nodes, step::isBefore, false);
  }

  private List<Integer> select(
      Map<Integer, String> nodes, Predicate<Step> filter, boolean includesUninvolved) {
    return nodes.entrySet().stream()
        .filter(node ->
            parse(node.getValue())
                .filter(other -> other.authorityId.equals(authorityId))
                .map(other -> filter.test(other.step))
                .orElse(includesUninvolved))
        .map(Map.Entry::getKey)
        .sorted()
        .toList();
  }
}
