package io.milena.node.debug;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RedactorTest {

  private final Redactor redactor = new Redactor();

  @Test
  void hidesTheOptionsThatTheJvmEchoes() {
    String output =
        """
        Picked up JAVA_TOOL_OPTIONS: -Ddb.pwd=one -Dotel.exporter.otlp.headers=team=two
        NOTE: Picked up JDK_JAVA_OPTIONS: -Dlicense="three four" -javaagent:agent.jar=five
        Picked up _JAVA_OPTIONS: -Xss1m
          -Ddd.api-key=six
        Loading -javaagent:/opt/agent.jar=key=seven,port=1 now
        """;
    assertThat(redactor.redact(output))
        .isEqualTo(
            """
            Picked up JAVA_TOOL_OPTIONS: [hidden]
            NOTE: Picked up JDK_JAVA_OPTIONS: [hidden]
            Picked up _JAVA_OPTIONS: [hidden]
            Loading -javaagent:/opt/agent.jar=[hidden] now
            """);
  }

  @Test
  void hidesTheQueryStringsOfUrls() {
    assertThat(redactor.redact("url = https://ana:one@idp.example/certs?key=two&sig=three\nnext"))
        .isEqualTo("url = https://[hidden]@idp.example/certs?[hidden]\nnext");
    assertThat(redactor.redact("{\"message\":\"GET http://idp.example?key=one\",\"level\":1}"))
        .isEqualTo("{\"message\":\"GET http://idp.example?[hidden]\",\"level\":1}");
    String harmless = "Is http://idp.example/certs reachable? Check it.";
    assertThat(redactor.redact(harmless)).isEqualTo(harmless);
  }
}
