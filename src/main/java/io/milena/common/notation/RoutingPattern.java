package io.milena.common.notation;

import java.util.List;

/**
 * A pattern over dot-separated words, as in a binding of an AMQP topic exchange: {@code *} matches
 * exactly one word, and {@code #} matches zero or more words.
 */
record RoutingPattern(List<String> words) {

  /** Bounds the time to match a value, which is proportional to the words of both. */
  private static final int WORDS_MAX = 32;

  /** Returns whether the text contains a wildcard. */
  static boolean hasWildcard(String text) {
    return text.contains("*") || text.contains("#");
  }

  /**
   * Parses a pattern.
   *
   * @throws InputException if a wildcard is only part of a word, or the pattern is too long
   */
  static RoutingPattern parse(String text) {
    List<String> words = List.of(text.split("\\.", -1));
    if (words.stream().anyMatch(word -> word.length() > 1 && hasWildcard(word))) {
      throw new InputException(
          "in '%s', * and # must be whole words between dots; quote a literal value"
              .formatted(text));
    }
    if (words.size() > WORDS_MAX) {
      throw new InputException("a pattern can have at most " + WORDS_MAX + " words");
    }
    return new RoutingPattern(words);
  }

  boolean matches(String text) {
    // The text is not split, because it can have millions of words. As in AMQP, the empty text has
    // none.
    int patternIndex = 0;
    int lastHash = -1;
    int endOfHash = 0;
    for (int index = 0; !text.isEmpty() && index <= text.length(); ) {
      int end = endOfWord(text, index);
      String word = patternIndex < words.size() ? words.get(patternIndex) : null;
      if ("#".equals(word)) {
        lastHash = patternIndex++;
        endOfHash = index;
      } else if ("*".equals(word)
          || (word != null && word.length() == end - index && text.startsWith(word, index))) {
        patternIndex++;
        index = end + 1;
      } else if (lastHash >= 0) {
        // Let the latest # consume one more word, and try again from there.
        patternIndex = lastHash + 1;
        endOfHash = endOfWord(text, endOfHash) + 1;
        index = endOfHash;
      } else {
        return false;
      }
    }
    return words.subList(patternIndex, words.size()).stream().allMatch("#"::equals);
  }

  private static int endOfWord(String text, int start) {
    int dot = text.indexOf('.', start);
    return dot < 0 ? text.length() : dot;
  }
}
