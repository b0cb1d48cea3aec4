package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.feature.Feature;
import io.milena.feature.NodeServices;
import io.milena.link.client.LocalBrokers;
import io.milena.link.copy.LinkThread;
import io.milena.metadata.image.Link;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FailedLinkThreadTest {

  @Test
  void unexpectedExceptionIsListedAsFailedTask(@TempDir Path directory) throws Exception {
    CompletableFuture<NodeServices> services = new CompletableFuture<>();
    Feature access =
        node -> {
          services.complete(node);
          return new Feature.Service() {};
        };
    try (TestNode _ = TestNode.start(directory, Map.of(), access)) {
      CompletableFuture<String> reported = new CompletableFuture<>();
      Link link = new Link("old", "source", Map.of(), ".*", 0, 0);
      new LinkThread(new LocalBrokers(services.get()), link) {
        @Override
        protected long step() {
          throw new ArithmeticException("injected");
        }

        @Override
        protected void onProblem(String problem) {
          stop();
          reported.complete(problem);
        }
      }.start("test");

      assertThat(reported.get()).contains("injected");
      assertThat(services.get().failures().current())
          .map(failure -> failure.task() + ": " + failure.cause())
          .containsExactly("A thread of link old: java.lang.ArithmeticException: injected");
    }
  }
}
