package io.milena.schema.type;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import com.networknt.schema.JsonSchemaException;
import com.networknt.schema.regex.RegularExpression;
import com.networknt.schema.regex.RegularExpressionFactory;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The patterns of one JSON Schema, matched in linear time. Those that cannot be, for they look
 * around or refer back, match everything. Any thread.
 */
final class LinearPatterns implements RegularExpressionFactory {

  /** Instructions of all of them: ((a{999}){999}){999} has a billion. */
  private static final long SIZE_MAX = 50_000;

  /** Instructions times characters of one match: a second or two at worst. */
  private static final long WORK_MAX = 100_000_000;

  /**
   * Flags, a quotation, an escape, a class, a repetition with its counts, or any other character.
   */
  private static final Pattern TOKEN =
      Pattern.compile(
          "(?s)\\(\\?[imsU-]*\\)|\\\\Q.*?\\\\E|\\\\x\\{\\w*\\}|\\\\.|\\[\\^?\\]?(?:\\[:\\^?\\w+:\\]|\\\\.|[^\\]])*\\]?|\\{(\\d{1,4})(?:,(\\d{1,4})?)?\\}|.");

  /** A repetition behind such a token repeats what stands before it. */
  private static final Pattern NO_OPERAND = Pattern.compile("[*+?]|\\(\\?.*|\\\\Q\\\\E");

  private final Map<String, RegularExpression> compiled = new ConcurrentHashMap<>();
  private final AtomicLong size = new AtomicLong();

  @Override
  public RegularExpression getRegularExpression(String regex) {
    return compiled.computeIfAbsent(regex, this::compile);
  }

  private RegularExpression compile(String regex) {
    String spelt = regex.replaceAll("\\\\u(\\p{XDigit}{4})", "\\\\x{$1}");
    long own = spelt.length() > SIZE_MAX ? spelt.length() : size(spelt);
    if (size.addAndGet(own) > SIZE_MAX) {
      size.addAndGet(-own);
      throw new JsonSchemaException("its patterns are too large: say maxLength in place of {n,m}");
    }
    try {
      Pattern pattern = Pattern.compile(spelt);
      return value -> {
        if (own * value.length() > WORK_MAX) {
          throw new JsonSchemaException("a text is too long to be matched with " + regex);
        }
        return pattern.matcher(value).find();
      };
    } catch (PatternSyntaxException _) {
      return _ -> true;
    }
  }

  /**
   * The instructions at most that repetitions in a schema come to, if all its texts are patterns.
   */
  static long sizeIn(JsonNode schema) {
    long total = schema.asText().contains("{") ? size(schema.asText()) : 0;
    for (Map.Entry<String, JsonNode> each : schema.properties()) {
      total += each.getKey().contains("{") ? size(each.getKey()) : 0;
    }
    for (JsonNode each : schema) {
      total += sizeIn(each);
    }
    return Math.min(total, SIZE_MAX);
  }

  /** About how many instructions a pattern has once its repetitions are written out. */
  private static long size(String regex) {
    ArrayDeque<Long> groups = new ArrayDeque<>();
    long total = 0;
    long last = 0;
    for (Matcher token = TOKEN.matcher(regex); total <= SIZE_MAX && token.find(); ) {
      String count = token.group(2) == null ? token.group(1) : token.group(2);
      if (count != null) {
        total += last * Long.parseLong(count);
        last += last * Long.parseLong(count);
      } else if (NO_OPERAND.matches(token.group())) {
        total++;
      } else if (token.group().equals("(")) {
        groups.push(total++);
      } else if (token.group().equals(")") && !groups.isEmpty()) {
        last = total - groups.pop();
      } else {
        last = token.group().startsWith("\\Q") ? token.group().length() : 1;
        total += last;
      }
    }
    return total;
  }
}
