package io.milena.docs;

import io.milena.common.budget.HeapPart;
import io.milena.common.budget.MemoryPlan;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/** Generates the tables of the memory plan in the reference of limits. */
final class MemoryPlanTables {

  /** The serial collector, which the smallest heap has, reports a thirtieth less than -Xmx. */
  private static final List<MemoryPlan> PLANS =
      Stream.of((512L << 20) / 30 * 29, 2L << 30, 8L << 30).map(MemoryPlan::ofHeap).toList();

  private MemoryPlanTables() {}

  static Markdown generate() {
    List<List<String>> whole = new ArrayList<>();
    List<List<String>> pool = new ArrayList<>();
    whole.add(row("The node itself", _ -> MemoryPlan.NODE_BYTES));
    whole.add(row("The pool", MemoryPlan::poolBytes));
    whole.add(
        row("The guarantees of its users, with their reserves", MemoryPlanTables::guarantees));
    whole.add(row("The reserves for retained state", MemoryPlan::stateReservesBytes));
    pool.add(row("Retained state that is admitted", MemoryPlan::admittedStateBytes));
    pool.add(row("Retained state that can be loaded", MemoryPlan::loadableStateBytes));
    for (HeapPart part : HeapPart.values()) {
      String name = part.description();
      (part.kind() == HeapPart.Kind.FIXED ? whole : pool)
          .add(
              row(
                  name.substring(0, 1).toUpperCase(Locale.ROOT) + name.substring(1),
                  plan -> plan.limitBytes(part)));
    }
    whole.add(row("Free for the collector", MemoryPlan::collectorBytes));
    whole.add(row("**The usable heap**", MemoryPlan::heapBytes));
    whole.add(row("Outside the heap, by default", MemoryPlan::nativeBytes));
    return new Markdown()
        .table(whole, "Part, in MiB", "Heap of 512 MiB", "2 GiB", "8 GiB")
        .table(pool, "Limit of each user of the pool, in MiB", "Heap of 512 MiB", "2 GiB", "8 GiB");
  }

  private static long guarantees(MemoryPlan plan) {
    return Stream.of(HeapPart.values())
        .filter(part -> part.kind() == HeapPart.Kind.POOLED)
        .mapToLong(part -> MemoryPlan.withReserve(plan.guaranteedBytes(part)))
        .sum();
  }

  private static List<String> row(String name, ToLongFunction<MemoryPlan> bytes) {
    Stream<String> sizes =
        PLANS.stream()
            .map(plan ->
                String.format(Locale.ROOT, "%,.0f", bytes.applyAsLong(plan) / (double) (1 << 20)));
    return Stream.concat(Stream.of(name), sizes).toList();
  }
}
