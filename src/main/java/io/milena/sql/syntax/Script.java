package io.milena.sql.syntax;

import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.syntax.Token.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Splits a script into statements and substitutes variables. Statements are parsed one at a time,
 * because each can define a variable or a type for the next.
 */
public final class Script {
  private static final Pattern VARIABLE = Pattern.compile("\\$\\{(\\w+)}");

  private Script() {}

  /**
   * The text of one statement, without the semicolon and the comments before it.
   *
   * @param start the position of the text in its script
   */
  public record Entry(String text, Position start) {

    /** Returns an entry for a statement that is not part of a script. */
    public static Entry of(String text) {
      return new Entry(text, Position.START);
    }
  }

  /** Returns the statements of a script. The last statement does not need a semicolon. */
  public static List<Entry> split(String script) {
    List<Entry> entries = new ArrayList<>();
    Token first = null;
    for (Token token : Lexer.tokenize(script, Position.START)) {
      if (!token.is(";") && token.kind() != Kind.END) {
        first = first == null ? token : first;
      } else if (first != null) {
        String text = script.substring(first.offset(), token.offset()).stripTrailing();
        entries.add(new Entry(text, first.position()));
        first = null;
      }
    }
    return entries;
  }

  /** Returns whether the text is blank or ends with a semicolon outside quotes and comments. */
  public static boolean isComplete(String text) {
    List<Token> tokens = Lexer.tokenize(text, Position.START);
    return tokens.size() == 1 || tokens.get(tokens.size() - 2).is(";");
  }

  /** Returns whether the first token of a statement is a keyword. */
  public static boolean startsWith(String statement, String keyword) {
    return Lexer.tokenize(statement, Position.START).getFirst().is(keyword);
  }

  /** Returns whether a statement is a SELECT. */
  public static boolean isQuery(Entry entry) {
    Token first = Lexer.tokenize(entry.text(), entry.start()).getFirst();
    return first.is("SELECT") || first.is("WITH") || first.is("(");
  }

  /**
   * Replaces each {@code ${name}} with the value of the variable, whose name is case-insensitive. A
   * value cannot change the structure of the statement: in quotes it is escaped, and elsewhere it
   * must be a single name or literal. In quotes, a reference to an undefined variable is ordinary
   * text.
   *
   * @throws SqlException if a variable outside quotes is undefined or is not a single token
   */
  public static Entry substitute(Entry entry, Map<String, String> variables) {
    String text = entry.text();
    StringBuilder result = new StringBuilder();
    int copied = 0;
    for (Token token : Lexer.tokenize(text, entry.start())) {
      if (VARIABLE.matcher(token.text()).find()) {
        String quote =
            token.kind() == Kind.WORD ? "" : text.substring(token.offset(), token.offset() + 1);
        result.append(text, copied, token.offset());
        result.append(
            quote.isEmpty() ? word(token, variables) : inQuotes(replace(token, variables), quote));
        copied = token.offset() + inQuotes(token.text(), quote).length();
      }
    }
    return new Entry(result.append(text, copied, text.length()).toString(), entry.start());
  }

  private static String inQuotes(String content, String quote) {
    return quote + content.replace(quote, quote + quote) + quote;
  }

  private static String word(Token token, Map<String, String> variables) {
    String value = replace(token, variables);
    if (value.equals(token.text())) {
      throw new SqlException(
          token.position(),
          "The variable in " + token.describe() + " is not defined.",
          "Define it with DEFINE name = 'value'.");
    }
    if (!isSingleToken(value.replaceFirst("^-(?=\\d)", ""))) {
      throw new SqlException(
          token.position(),
          "The value of " + token.describe() + " is not a single name or literal.",
          "Put the variable in quotes to use it as a string.");
    }
    return value;
  }

  private static boolean isSingleToken(String value) {
    Token token = Lexer.tokenize(value, Position.START).getFirst();
    return switch (token.kind()) {
      case WORD, NUMBER -> token.text().equals(value);
      case STRING, QUOTED_IDENTIFIER -> inQuotes(token.text(), value.substring(0, 1)).equals(value);
      case SYMBOL, UNTERMINATED, END -> false;
    };
  }

  private static String replace(Token token, Map<String, String> variables) {
    return VARIABLE
        .matcher(token.text())
        .replaceAll(match ->
            Matcher.quoteReplacement(find(match.group(1), variables).orElse(match.group())));
  }

  private static Optional<String> find(String name, Map<String, String> variables) {
    return variables.entrySet().stream()
        .filter(variable -> variable.getKey().equalsIgnoreCase(name))
        .map(Map.Entry::getValue)
        .findFirst();
  }
}
