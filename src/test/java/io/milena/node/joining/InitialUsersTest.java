package io.milena.node.joining;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;

class InitialUsersTest {

  @Test
  void passwordIsWhatTheLineShows() {
    assertThat(InitialUsers.parse("# users\r\ncy=back\\slash=\\ \r\n\r\n ana = a b\n"))
        .isEqualTo(Map.of("cy", "back\\slash=\\", "ana", "a b"));
  }

  @Test
  void malformedLineIsNamedButNotQuoted() {
    assertThatThrownBy(() -> InitialUsers.parse("a=b\nana:secret"))
        .hasMessage("line 2 is not NAME=PASSWORD");
  }
}
