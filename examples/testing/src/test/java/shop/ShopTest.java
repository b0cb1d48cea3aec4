package shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.milena.testing.MilenaCluster;
import io.milena.testing.MilenaNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

@SpringBootTest
@DirtiesContext // Closes the application's clients before the cluster stops.
class ShopTest {
  @RegisterExtension static MilenaCluster cluster = MilenaCluster.nodes(3).withTopic("orders", 3);

  @Autowired Shop shop;

  @DynamicPropertySource
  static void connect(DynamicPropertyRegistry properties) {
    properties.add("spring.kafka.bootstrap-servers", cluster::bootstrapServers);
  }

  @Test
  void shipsEveryOrderWhenALeaderCrashes() {
    shipsEveryOrderDespite("crash", MilenaNode::kill);
  }

  @Test
  void shipsEveryOrderWhenALeaderShutsDown() {
    shipsEveryOrderDespite("shutdown", MilenaNode::stop);
  }

  private void shipsEveryOrderDespite(String name, Consumer<MilenaNode> fault) {
    MilenaNode leader = cluster.leaderOf("orders", 0);
    List<String> orders = new ArrayList<>();
    List<CompletableFuture<?>> acknowledgements = new ArrayList<>();
    for (int i = 0; i < 1000; i++) {
      if (i == 500) {
        acknowledgements.get(0).join();
        fault.accept(leader);
      }
      orders.add(name + "-" + i);
      acknowledgements.add(shop.place(orders.get(i)));
    }

    acknowledgements.forEach(CompletableFuture::join);
    await().atMost(Duration.ofMinutes(1)).until(() -> shop.shipped().containsAll(orders));
    assertThat(cluster.leaderOf("orders", 0)).isNotSameAs(leader);
  }
}
