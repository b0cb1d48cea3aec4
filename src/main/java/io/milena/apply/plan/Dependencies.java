package io.milena.apply.plan;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/** Sorts names so that each follows those that it needs. */
public final class Dependencies {

  private Dependencies() {}

  /** Otherwise keeps the order. Ignores unknown names, and breaks a cycle at its first name. */
  public static List<String> sorted(Set<String> names, Function<String, List<String>> needs) {
    List<String> sorted = new ArrayList<>();
    Set<String> unvisited = new HashSet<>(names);
    names.forEach(name -> visit(name, needs, unvisited, sorted));
    return sorted;
  }

  private static void visit(
      String name,
      Function<String, List<String>> needs,
      Set<String> unvisited,
      List<String> sorted) {
    if (unvisited.remove(name)) {
      needs.apply(name).forEach(needed -> visit(needed, needs, unvisited, sorted));
      sorted.add(name);
    }
  }
}
