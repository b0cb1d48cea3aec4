package io.milena.common.notation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class ExcerptsTest {

  private static final String WORDS = "one two ".repeat(50);

  @Test
  void shortensEachQuotedInputAndKeepsTheRestOfTheMessage() {
    String name = "x".repeat(30_000);
    Excerpts excerpts = new Excerpts(List.of(WORDS, "short", name, name + "y"));
    assertThat(excerpts.shorten("'" + name + "' and " + WORDS + "are not short: rename them"))
        .isEqualTo(
            "'%s' and %sare not short: rename them"
                .formatted(Excerpts.of(name), Excerpts.of(WORDS)));
    assertThat(Excerpts.of(name)).isEqualTo("x".repeat(100) + "...");
  }

  @Test
  void keepsLongMessageThatQuotesNoLongInput() {
    assertThat(new Excerpts(List.of("x".repeat(200))).shorten(WORDS)).isEqualTo(WORDS);
  }

  @Test
  void limitsMessageThatQuotesAnAlteredInput() {
    String message = "Unknown " + "X".repeat(40_000) + ": use another";
    assertThat(new Excerpts(List.of("x".repeat(40_000))).shorten(message))
        .hasSizeLessThan(Excerpts.MESSAGE_CHARACTERS_MAX + 10)
        .startsWith("Unknown X")
        .endsWith("X: use another");
  }

  @Test
  void doesNotSplitSurrogatePairs() {
    String input = "a" + "\uD83D\uDE00".repeat(100);
    assertThat(Utf8.requireWellFormed(Excerpts.of(input))).hasSize(99 + "...".length());
    assertThat(new Excerpts(List.of(input)).shorten(input)).isEqualTo(Excerpts.of(input));
  }

  @Test
  void aLongListEndsWithTheNumberOfOmittedItems() {
    assertThat(Excerpts.list(Collections.nCopies(100_000, "orders-0")))
        .startsWith("orders-0, orders-0")
        .endsWith("orders-0 and 99599 more");
  }
}
