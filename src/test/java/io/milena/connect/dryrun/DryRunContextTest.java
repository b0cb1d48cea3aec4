package io.milena.connect.dryrun;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.connect.runtime.Worker;
import org.junit.jupiter.api.Test;

/** Tests the use of reflection on Connect's classes, which the compiler cannot check. */
class DryRunContextTest {

  @Test
  void herderKeepsItsWorkerInTheExpectedField() throws Exception {
    assertThat(DryRunContext.workerField().getType()).isEqualTo(Worker.class);
  }
}
