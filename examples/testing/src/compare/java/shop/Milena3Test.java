package shop;

import io.milena.testing.MilenaCluster;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;

@ExtendWith(FirstRecord.class)
class Milena3Test {
  @RegisterExtension static MilenaCluster cluster = MilenaCluster.nodes(3).withTopic("orders", 1);

  @Test
  void firstRecord() throws Exception {
    FirstRecord.read("milena-3", cluster.bootstrapServers());
  }
}
