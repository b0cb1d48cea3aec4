package io.milena.faults;

import static io.milena.faults.FaultExtension.WHOLE_LIST;

import io.milena.InvariantViolation;
import java.util.Random;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

/** All nodes of a cluster with the default settings lose power again and again under load. */
@Tag(WHOLE_LIST)
@Timeout(3_600)
@Isolated
class RepeatedPowerLossIT {

  private static final int CUTS = Integer.getInteger("milena.power.cuts", 50);

  @Nested
  class OneNode {
    @RegisterExtension static final FaultExtension CLUSTER = FaultExtension.withDefaults(1);

    @Test
    void nothingAcknowledgedIsLostOrRepeated() throws Exception {
      cutRepeatedly(CLUSTER);
    }
  }

  @Nested
  class ThreeNodes {
    @RegisterExtension static final FaultExtension CLUSTER = FaultExtension.withDefaults(3);

    @Test
    void nothingAcknowledgedIsLostOrRepeated() throws Exception {
      cutRepeatedly(CLUSTER);
    }
  }

  private static void cutRepeatedly(FaultExtension extension) throws Exception {
    extension.assumePowerCuts();
    FaultCluster cluster = extension.cluster();
    Random random = new Random(1);
    try (AcknowledgedLoad load = new AcknowledgedLoad(cluster)) {
      for (int cut = 0; cut < CUTS; cut++) {
        load.awaitProgress(10 + random.nextInt(40));
        cluster.cutPower();
        cluster.restorePower();
        cluster.startAll();
      }
      load.awaitProgress(50);
      InvariantViolation.assertNone("After " + CUTS + " power failures", load.finish());
      System.out.printf("%d node(s), %d power failures: %s%n", cluster.size(), CUTS, load);
    }
  }
}
