package io.milena.connect.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.UnknownHostException;
import org.junit.jupiter.api.Test;

class CausesTest {

  @Test
  void reportsInnermostInformativeCauseWithRemedy() {
    Exception failure =
        new RuntimeException(
            "Exiting",
            new IllegalStateException(
                "record_key cannot have null schema.", new NullPointerException()));
    assertThat(Causes.summary(failure))
        .startsWith(
            "record_key cannot have null schema. This sink needs records with keys and schemas")
        .hasLineCount(1);
    assertThat(Causes.summary(new UnknownHostException("db")))
        .isEqualTo("UnknownHostException: db");
  }

  @Test
  void connectionErrorsAreTransientAndRecordContentIsIgnored() {
    assertThat(
            Causes.isTransient(
                "a.ConnectException: x\nCaused by: java.net.SocketException: Broken pipe"))
        .isTrue();
    assertThat(Causes.isTransient("a.ConnectException: x\n\tat java.net.Timeout.run()")).isFalse();
    assertThat(Causes.isTransient("a.DataException: no date: 'Timeout, connection refused'"))
        .isFalse();
  }
}
