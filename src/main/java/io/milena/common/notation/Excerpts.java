package io.milena.common.notation;

import java.nio.CharBuffer;
import java.util.Collection;
import java.util.List;
import java.util.NavigableSet;
import java.util.StringJoiner;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Limits how much of a client's input an error message quotes. An instance knows the long strings
 * of one request, and shortens them in the messages of its response, whichever code wrote those.
 */
public final class Excerpts {

  /** The number of characters that a message quotes of one input. */
  public static final int CHARACTERS_MAX = 100;

  /** Limits a message that quotes many inputs, or an altered one, such as in uppercase. */
  static final int MESSAGE_CHARACTERS_MAX = 4_000;

  private static final String ELLIPSIS = "...";

  private final NavigableSet<CharSequence> inputs = new TreeSet<>(CharSequence::compare);

  /** Creates an instance for the strings of a request. It ignores those that are short. */
  public Excerpts(Collection<String> strings) {
    strings.stream().filter(string -> string.length() > CHARACTERS_MAX).forEach(inputs::add);
  }

  /** Returns the input, or its beginning and an ellipsis if it is too long to quote. */
  public static String of(String input) {
    return input.length() <= CHARACTERS_MAX
        ? input
        : input.substring(0, boundary(input, CHARACTERS_MAX)) + ELLIPSIS;
  }

  /** Returns the excerpt of an input in single quotes, which the input cannot close. */
  public static String quote(String input) {
    return "'" + of(input).replace("\\", "\\\\").replace("'", "\\'") + "'";
  }

  /** Joins items with commas. Those beyond the length limit of a message are only counted. */
  public static String list(List<?> items) {
    StringJoiner text = new StringJoiner(", ");
    int listed = 0;
    while (listed < items.size() && text.length() < MESSAGE_CHARACTERS_MAX) {
      text.add(items.get(listed++).toString());
    }
    return text + (listed < items.size() ? " and " + (items.size() - listed) + " more" : "");
  }

  /** Replaces each long input in a message with its {@linkplain #of excerpt}. */
  public String shorten(String message) {
    StringBuilder shortened = new StringBuilder();
    CharBuffer rest = CharBuffer.wrap(message);
    int copied = 0;
    while (rest.remaining() > CHARACTERS_MAX && !inputs.isEmpty()) {
      // The input that shares the longest prefix with a text is next to it in sort order.
      int quoted =
          Math.max(commonPrefix(inputs.floor(rest), rest), commonPrefix(inputs.higher(rest), rest));
      int start = rest.position();
      if (quoted > CHARACTERS_MAX) {
        shortened
            .append(message, copied, boundary(message, start + CHARACTERS_MAX))
            .append(ELLIPSIS);
        copied = boundary(message, start + quoted);
      }
      rest.position(quoted > CHARACTERS_MAX ? copied : start + 1);
    }
    return capped(copied == 0 ? message : shortened.append(message, copied, message.length()) + "");
  }

  /** Keeps both ends of a long message, because the remedy usually follows the input. */
  private static String capped(String message) {
    int half = MESSAGE_CHARACTERS_MAX / 2;
    return message.length() <= MESSAGE_CHARACTERS_MAX
        ? message
        : message.substring(0, boundary(message, half))
            + ELLIPSIS
            + message.substring(boundary(message, message.length() - half));
  }

  private static int commonPrefix(@Nullable CharSequence input, CharSequence text) {
    int length = 0;
    while (input != null
        && length < Math.min(input.length(), text.length())
        && input.charAt(length) == text.charAt(length)) {
      length++;
    }
    return length;
  }

  /** Returns the index, or the one before it if it would split a surrogate pair. */
  private static int boundary(String text, int index) {
    return index < text.length() && Character.isLowSurrogate(text.charAt(index))
        ? index - 1
        : index;
  }
}
