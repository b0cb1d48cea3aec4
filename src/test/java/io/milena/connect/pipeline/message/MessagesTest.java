package io.milena.connect.pipeline.message;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.connect.pipeline.Finding;
import org.junit.jupiter.api.Test;

/** Tests that messages stored under the names of earlier builds can still be read. */
class MessagesTest {

  private static <T> T read(String json, Class<T> type) {
    return Messages.read(json.getBytes(UTF_8), type).orElseThrow();
  }

  @Test
  void readsStatusWithFormerNames() {
    PipelineStatus status =
        read(
            """
            {"name": "shop", "type": "sink", "connector": "Sink", "topics": [],
             "dead_letter_topic": "", "dead_letters": 0, "remark": "hello",
             "parts": [{"name": "file", "worker": "a", "state": "REFUSED", "records": 0,
                        "rate": 0, "cause": ""}]}
            """,
            PipelineStatus.class);

    assertThat(status.note()).isEqualTo("hello");
    assertThat(status.state()).isEqualTo(PipelineStatus.State.REJECTED);
    assertThat(Messages.tree(status).path("note").asText()).isEqualTo("hello");
  }

  @Test
  void readsResponseWithFormerNames() {
    WorkerResponse response =
        read(
            """
            {"status": 409, "refusal": "busy", "pipelines": [
              {"name": "shop", "file_name": "shop.json", "change": "REFUSED", "differences": [],
               "findings": [{"step": "LOGIN", "severity": "FAULT", "line": 1, "text": "wrong"}],
               "samples": []}]}
            """,
            WorkerResponse.class);

    Verdict verdict = response.pipelines().getFirst();
    assertThat(response.errorMessage()).isEqualTo("busy");
    assertThat(verdict.change()).isEqualTo(Verdict.Change.REJECTED);
    assertThat(verdict.findings())
        .containsExactly(new Finding(Finding.Step.CONNECTION, Finding.Severity.ERROR, 1, "wrong"));
  }
}
