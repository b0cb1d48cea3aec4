package io.milena.common.budget;

/** Creates the memory of components that a test runs without a node. */
public final class TestMemory {

  private TestMemory() {}

  /** Returns the empty memory of a node that has a heap of 512 MiB. */
  public static NodeMemory ofNode() {
    return new NodeMemory(MemoryPlan.ofHeap(512 << 20));
  }

  /** Returns the empty memory of a node that has the heap of this process. */
  public static NodeMemory ofProcess() {
    return new NodeMemory(MemoryPlan.ofProcess());
  }
}
