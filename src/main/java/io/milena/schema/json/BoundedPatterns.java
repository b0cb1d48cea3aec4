package io.milena.schema.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import com.networknt.schema.regex.RegularExpression;
import com.networknt.schema.regex.RegularExpressionFactory;
import io.milena.common.RegexSize;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;

/**
 * Matches the patterns of one JSON Schema within limits. RE2 matches most of them in linear time.
 * Patterns with look-around or backreferences use a backtracking matcher with a step limit. A
 * pattern that cannot be evaluated throws {@link UndecidedException}. Thread-safe.
 */
public final class BoundedPatterns implements RegularExpressionFactory {

  /** Limits the steps of one backtracking match to a fraction of a second. */
  private static final int BACKTRACKING_STEPS_MAX = 10_000_000;

  /** A record has many strings, so the steps of a match are also limited by its string's length. */
  private static final long STEPS_PER_CHARACTER = 2_000;

  /** Instructions of all of them: ((a{999}){999}){999} has a billion. */
  private static final long SIZE_MAX = 50_000;

  /** Instructions times characters of one match: a second or two at worst. */
  private static final long WORK_MAX = 100_000_000;

  private final Map<String, RegularExpression> compiled = new ConcurrentHashMap<>();
  private final AtomicLong size = new AtomicLong();
  private final LongConsumer onMatch;

  /**
   * @param onMatch receives the steps that each match took at most
   */
  BoundedPatterns(LongConsumer onMatch) {
    this.onMatch = onMatch;
  }

  @Override
  public RegularExpression getRegularExpression(String regex) {
    return compiled.computeIfAbsent(regex, this::compile);
  }

  private RegularExpression compile(String regex) {
    String spelt = regex.length() > SIZE_MAX ? regex : EcmaPattern.forRe2(regex);
    if (RegexSize.mayHangCompiler(regex)) {
      throw new UndecidedException("the flag i supports only ASCII characters: " + regex);
    }
    long own = spelt.length() > SIZE_MAX ? spelt.length() : size(spelt);
    if (size.addAndGet(own) > SIZE_MAX) {
      size.addAndGet(-own);
      throw new UndecidedException("its patterns are too large: use maxLength instead of {n,m}");
    }
    try {
      Pattern pattern = Pattern.compile(spelt);
      return value -> {
        if (own * value.length() > WORK_MAX) {
          throw new UndecidedException("a text is too long to be matched with " + regex);
        }
        onMatch.accept(own * value.length());
        return pattern.matcher(value).find();
      };
    } catch (PatternSyntaxException _) {
      return backtracking(regex);
    }
  }

  private RegularExpression backtracking(String regex) {
    try {
      java.util.regex.Pattern pattern = java.util.regex.Pattern.compile(EcmaPattern.forJava(regex));
      return value -> {
        MeteredText text = new MeteredText(value, regex);
        boolean isFound = pattern.matcher(text).useTransparentBounds(true).find();
        onMatch.accept(text.steps);
        return isFound;
      };
    } catch (IllegalArgumentException _) {
      return _ -> {
        throw new UndecidedException(
            "the pattern " + regex + " is not a supported ECMA-262 regular expression");
      };
    }
  }

  /** Counts the accesses of a matcher, which cannot be interrupted in any other way. */
  private static final class MeteredText implements CharSequence {
    private final String text;
    private final String regex;
    private int steps;

    MeteredText(String text, String regex) {
      this.text = text;
      this.regex = regex;
    }

    private String metered() {
      if (++steps > Math.min(BACKTRACKING_STEPS_MAX, STEPS_PER_CHARACTER * (1 + text.length()))) {
        throw new UndecidedException("the pattern " + regex + " backtracks too much; simplify it");
      }
      return text;
    }

    @Override
    public int length() {
      return metered().length();
    }

    @Override
    public char charAt(int index) {
      return metered().charAt(index);
    }

    @Override
    public CharSequence subSequence(int start, int end) {
      return text.subSequence(start, end);
    }

    @Override
    public String toString() {
      return text;
    }
  }

  /**
   * The instructions at most that repetitions in a schema come to, if all its texts are patterns.
   */
  public static long sizeIn(JsonNode schema) {
    long total = schema.asText().contains("{") ? size(schema.asText()) : 0;
    for (Map.Entry<String, JsonNode> each : schema.properties()) {
      total += each.getKey().contains("{") ? size(each.getKey()) : 0;
    }
    for (JsonNode each : schema) {
      total += sizeIn(each);
    }
    return Math.min(total, SIZE_MAX);
  }

  private static long size(String regex) {
    return RegexSize.of(regex, SIZE_MAX);
  }
}
