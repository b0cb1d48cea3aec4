package io.milena.build;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

class PhaseFilterTest {

  @ParameterizedTest
  @CsvSource({
    "io.milena.metadata.TopicRulesTest, test",
    "io.milena.node.RpcCompatibilityTest, test",
    "io.milena.node.JavaClientTest, verify",
    "io.milena.replication.ReplicationSimulationTest, verify"
  })
  void eachClassRunsInExactlyOnePhaseUnlessNoPhaseIsSelected(String testClass, String phase) {
    assertThat(isSelected(testClass, "test")).isEqualTo(phase.equals("test"));
    assertThat(isSelected(testClass, "verify")).isEqualTo(phase.equals("verify"));
    assertThat(isSelected(testClass, "")).isTrue();
  }

  private static boolean isSelected(String testClass, String phase) {
    LauncherConfig config =
        LauncherConfig.builder()
            .enablePostDiscoveryFilterAutoRegistration(false)
            .addPostDiscoveryFilters(new PhaseFilter(phase))
            .build();
    return LauncherFactory.create(config)
        .discover(
            LauncherDiscoveryRequestBuilder.request().selectors(selectClass(testClass)).build())
        .containsTests();
  }
}
