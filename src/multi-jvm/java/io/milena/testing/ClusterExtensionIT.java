package io.milena.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import org.junit.jupiter.api.Disabled;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** Runs a test class that uses the extension, as an application's build would. */
@Isolated("replaces System.err")
@Tag("extended")
class ClusterExtensionIT {
  private static volatile MilenaNode node;
  private static volatile boolean wasRunningForOtherExtensions;

  @Test
  void restoresNodesBetweenTestsPrintsLogsOnFailureAndClosesLast() {
    SummaryGeneratingListener results = new SummaryGeneratingListener();
    ByteArrayOutputStream errors = new ByteArrayOutputStream();
    PrintStream original = System.err;
    System.setErr(new PrintStream(errors, true, UTF_8));
    try {
      run(results, selectClass(Application.class), selectClass(Sibling.class));
    } finally {
      System.setErr(original);
    }

    assertThat(results.getSummary().getFailures())
        .extracting(failure -> failure.getException().getMessage())
        .containsExactly("on purpose", "dynamically");
    assertThat(results.getSummary().getTestsSucceededCount()).isEqualTo(2);
    assertThat(errors.toString(UTF_8))
        .doesNotContain("Again() failed")
        .contains("generated failed. Milena", "The test kills node 1")
        .contains("crashes() failed. Milena " + node + " is not running", "Milena node 1 is ready");
    assertThat(wasRunningForOtherExtensions).isTrue();
    assertThat(node.isRunning()).isFalse();
    assertThat(node.dataDirectory()).doesNotExist();
  }

  @Test
  void closesTheClusterThatTheInstanceOfADisabledTestHasStarted() {
    SummaryGeneratingListener results = new SummaryGeneratingListener();

    run(results, selectClass(Skipped.class));

    assertThat(results.getSummary().getTestsSkippedCount()).isEqualTo(1);
    assertThat(node.isRunning()).isFalse();
    assertThat(node.dataDirectory()).doesNotExist();
  }

  private static void run(SummaryGeneratingListener results, DiscoverySelector... classes) {
    LauncherFactory.create(
            LauncherConfig.builder()
                .enableLauncherSessionListenerAutoRegistration(false)
                .enableTestExecutionListenerAutoRegistration(false)
                .enablePostDiscoveryFilterAutoRegistration(false)
                .build())
        .execute(
            LauncherDiscoveryRequestBuilder.request()
                .selectors(classes)
                .enableImplicitConfigurationParameters(false)
                .build(),
            results);
  }

  static class Skipped {
    @RegisterExtension MilenaCluster cluster = MilenaClusterIT.cluster(1);

    Skipped() {
      node = cluster.node(1);
    }

    @Test
    @Disabled("is the input of a test")
    void neverRuns() {}
  }

  /** Like Spring's extension, this one is registered before the cluster and finishes after it. */
  static class Framework implements AfterAllCallback {
    @Override
    public void afterAll(ExtensionContext context) {
      wasRunningForOtherExtensions = node.isRunning();
    }
  }

  abstract static class Base {
    @RegisterExtension static MilenaCluster cluster = MilenaClusterIT.cluster(1);
  }

  static class Sibling extends Base {
    @TestFactory
    DynamicTest sharesTheCluster() {
      assertThat(cluster.node(1)).isSameAs(node);
      return DynamicTest.dynamicTest("generated", () -> fail("dynamically"));
    }
  }

  /** Maven does not select static nested classes, so only the test above runs this one. */
  @ExtendWith(Framework.class)
  @TestMethodOrder(MethodOrderer.OrderAnnotation.class)
  static class Application extends Base {

    @Test
    @Order(1)
    void crashes() {
      node = cluster.node(1);
      node.kill();
      fail("on purpose");
    }

    @Test
    @Order(2)
    void findsTheNodeRunningAgain() {
      assertThat(node.isRunning()).isTrue();

      // This is the effect of a timeout during each operation.
      for (Runnable operation : List.<Runnable>of(node::stop, node::start)) {
        Thread.currentThread().interrupt();
        assertThatThrownBy(operation::run).isInstanceOf(RuntimeException.class);
        assertThat(Thread.interrupted()).isTrue();
      }
    }

    @Nested
    class Inner {
      @Test
      void sharesTheCluster() throws IOException {
        assertThat(cluster.node(1)).isSameAs(node);
        assertThat(node.process().isReady()).isTrue();
      }
    }
  }
}
