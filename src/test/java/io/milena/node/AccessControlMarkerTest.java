package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AccessControlMarkerTest {

  @Test
  void aSecuredNodeOpensOnlyOnRequest(@TempDir Path data) {
    TestNode.start(data, Map.of("milena.secure", "true", "listeners", "SASL_SSL://127.0.0.1:0"))
        .close();

    assertThatThrownBy(() -> TestNode.start(data, Map.of()).close())
        .hasMessageContainingAll("open its data to everybody", "-o authorizer.class.name=");

    TestNode.start(data, Map.of("authorizer.class.name", "")).close();
    assertThat(data.resolve("access-control")).doesNotExist();
  }
}
