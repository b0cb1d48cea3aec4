package io.milena.node.joining;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class NewcomerTest {

  private static final Uuid A = new Uuid(0, 1);
  private static final Uuid B = new Uuid(0, 2);
  private static final Uuid C = new Uuid(0, 3);
  private static final Set<Uuid> ALL = Set.of(A, B, C);

  private static final Newcomer FIRST = new Newcomer(A, ALL);
  private static final Newcomer SECOND = new Newcomer(B, ALL);
  private static final Newcomer THIRD = new Newcomer(C, ALL);

  private static Map<String, Optional<Newcomer>> answers(Newcomer... newcomers) {
    Map<String, Optional<Newcomer>> answers = new LinkedHashMap<>();
    for (Newcomer newcomer : newcomers) {
      answers.put("name-" + (1 + answers.size()), Optional.of(newcomer));
    }
    return answers;
  }

  private static boolean founds(Newcomer self, Map<String, Optional<Newcomer>> answers) {
    return self.after(answers.values()).founds(answers.values());
  }

  private static String obstacle(Newcomer self, Map<String, Optional<Newcomer>> answers) {
    assertThat(founds(self, answers)).isFalse();
    return self.after(answers.values()).obstacle(answers);
  }

  @Test
  void smallestTokenBootstrapsOnceAllAgree() {
    assertThat(founds(FIRST, answers(FIRST, SECOND, THIRD))).isTrue();
    assertThat(founds(FIRST, answers(SECOND, THIRD))).as("its own name is left out").isTrue();
    assertThat(obstacle(SECOND, answers(FIRST, SECOND, THIRD)))
        .contains("one of them is bootstrapping");
  }

  @Test
  void doesNotBootstrapWhileNodeIsMissing() {
    Map<String, Optional<Newcomer>> answers = answers(FIRST, SECOND);
    answers.put("c:9092", Optional.empty());
    assertThat(FIRST.after(answers.values()).group()).isEmpty();
    assertThat(obstacle(FIRST, answers)).contains("no response yet from c:9092");
  }

  @Test
  void doesNotBootstrapIfJoinListsDiffer() {
    assertThat(obstacle(FIRST, answers(FIRST, SECOND, new Newcomer(C, Set.of(B, C)))))
        .startsWith("name-3 has different join addresses");
    assertThat(obstacle(FIRST, answers(FIRST, SECOND, new Newcomer(C, Set.of()))))
        .as("the peer waits for a node that is not in this node's join list")
        .startsWith("name-3 has different join addresses");
  }

  @Test
  void doesNotBootstrapAloneOrWithDuplicateNode() {
    assertThat(obstacle(FIRST, answers(FIRST))).contains("only this node", "--join none");
    assertThat(obstacle(FIRST, answers(FIRST, SECOND, SECOND))).contains("list each node once");
  }

  @Test
  void encodingRoundTrips() throws IOException {
    for (Newcomer each : List.of(FIRST, new Newcomer(C, Set.of()))) {
      assertThat(Newcomer.decode(ByteBuffer.wrap(each.encode()))).isEqualTo(each);
    }
    assertThatThrownBy(() -> Newcomer.decode(ByteBuffer.allocate(17)))
        .isInstanceOf(IOException.class);
  }
}
