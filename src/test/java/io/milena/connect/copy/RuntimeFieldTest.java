package io.milena.connect.copy;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class RuntimeFieldTest {

  @ParameterizedTest
  @EnumSource
  void thisReleaseOfConnectHasTheField(RuntimeField field) throws Exception {
    assertThat(field.field().getType().getName())
        .matches("org\\.apache\\.kafka\\..*|.*ConcurrentMap");
  }
}
