package io.milena.cli.cluster;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.cli.CliException;
import io.milena.metadata.image.MetadataRecordCodec;
import java.util.Map;
import org.junit.jupiter.api.Test;

class FeaturesCommandTest {

  private static final int NEW = MetadataRecordCodec.NEWEST;
  private static final int OLD = NEW - 1;

  @Test
  void upgradeOfMixedClusterNamesTheOldNodes() {
    assertThatThrownBy(() -> FeaturesCommand.requireUpgradedNodes(Map.of(1, OLD, 2, NEW, 3, OLD)))
        .isInstanceOf(CliException.class)
        .hasMessageContaining("(node 1 supports up to %d, node 3 supports up to %d)", OLD, OLD);
  }

  @Test
  void upgradeFailsIfAllNodesAreOlderThanTheCommand() {
    assertThatThrownBy(() -> FeaturesCommand.requireUpgradedNodes(Map.of(1, OLD)))
        .hasMessageContaining("to %d, because", NEW);
  }

  @Test
  void nodesMayBeNewerThanTheCommandIfTheyAgree() {
    assertThatCode(() -> FeaturesCommand.requireUpgradedNodes(Map.of(1, NEW + 1, 2, NEW + 1)))
        .doesNotThrowAnyException();
    assertThatThrownBy(() -> FeaturesCommand.requireUpgradedNodes(Map.of(1, NEW + 1, 2, NEW)))
        .hasMessageContaining("(node 2 ");
  }
}
