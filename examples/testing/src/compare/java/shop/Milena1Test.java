package shop;

import io.milena.testing.MilenaCluster;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;

@ExtendWith(FirstRecord.class)
class Milena1Test {
  @RegisterExtension static MilenaCluster cluster = MilenaCluster.nodes(1).withTopic("orders", 1);

  @Test
  void firstRecord() throws Exception {
    FirstRecord.read("milena-1", cluster.bootstrapServers());
  }
}
