package io.milena.http.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.http.HttpFailure;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class SearchExecutorTest {

  @Test
  void rejectsSearchWithRetriableErrorAtCapacity() {
    SearchExecutor searchers = new SearchExecutor();
    CompletableFuture<String> found = new CompletableFuture<>();
    List<CompletionStage<String>> admitted =
        Stream.generate(() -> searchers.run(found::join)).limit(3 + 32).toList();
    assertThatThrownBy(() -> searchers.run(found::join))
        .isInstanceOfSatisfying(
            HttpFailure.class, rejection -> assertThat(rejection.status()).isEqualTo(503));
    found.complete("page");
    admitted.forEach(each -> assertThat(each.toCompletableFuture().join()).isEqualTo("page"));
  }
}
