package io.milena.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class CarrierThreadTest {

  private static void runOnCarrier(Runnable test) throws InterruptedException {
    CarrierThread thread = new CarrierThread(test, "carrier");
    thread.start();
    thread.join();
  }

  private static boolean carry(Runnable task) {
    return ((CarrierThread) Thread.currentThread()).carry(task);
  }

  @Test
  void aCarriedTaskMustPassFurtherTasksToAnotherThread() throws Exception {
    List<String> order = new ArrayList<>();
    runOnCarrier(() -> {
      carry(() -> order.add("nested task accepted: " + carry(() -> order.add("nested task"))));
      order.add("sender continues");
    });
    assertThat(order).containsExactly("nested task accepted: false", "sender continues");
  }

  @Test
  void failedTaskDoesNotPreventThreadFromRunningOthers() throws Exception {
    List<String> order = new ArrayList<>();
    runOnCarrier(() -> {
      try {
        carry(() -> {
          throw new IllegalStateException("expected");
        });
      } catch (IllegalStateException expected) {
        order.add("failed");
      }
      carry(() -> order.add("carried"));
    });
    assertThat(order).containsExactly("failed", "carried");
  }
}
