package io.milena.replication.actor.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.milena.common.CarrierThread;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CarrierExecutorConfiguratorTest {

  @ParameterizedTest
  @CsvSource({"milena.replica-dispatcher, carrier", "milena.coordinator-dispatcher, pool"})
  void onlyReplicasRunWithinTheCallOfTheirSender(String dispatcher, String thread)
      throws Exception {
    ExecutorService executor =
        new CarrierExecutorConfigurator(
                ConfigFactory.parseResources("milena-akka.conf").getConfig(dispatcher), null)
            .createExecutorServiceFactory(dispatcher, task -> new Thread(task, "pool"))
            .createExecutorService();
    try (executor) {
      CompletableFuture<String> ranOn = new CompletableFuture<>();
      new CarrierThread(
              () -> executor.execute(() -> ranOn.complete(Thread.currentThread().getName())),
              "carrier")
          .start();

      assertThat(ranOn.get()).isEqualTo(thread);
    }
  }
}
