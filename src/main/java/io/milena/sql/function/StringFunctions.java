package io.milena.sql.function;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.milena.sql.expression.Arguments;
import io.milena.sql.expression.Patterns;
import io.milena.sql.expression.Term;
import io.milena.sql.expression.Values;
import io.milena.sql.model.SqlType.Primitive;
import java.io.Serializable;
import java.net.URI;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The functions on strings, bytes and URLs. */
final class StringFunctions {
  private static final String MASKS =
      "[upper STRING], [lower STRING], [digit STRING], [other STRING]";
  private static final String DEFAULT_MASKS = "Xxn-";

  private interface UrlPart extends Function<URI, @Nullable Object>, Serializable {}

  private StringFunctions() {}

  static List<SqlFunction> all() {
    Section s = new Section(SqlFunction.Category.STRING);
    basics(s);
    editing(s);
    regularExpressions(s);
    masks(s);
    bytes(s);
    urls(s);
    return s.functions();
  }

  private static void basics(Section s) {
    s.strict(
        "UCASE(text STRING) STRING",
        "Converts to upper case.",
        a -> a.string(0).toUpperCase(Locale.ROOT));
    s.strict(
        "LCASE(text STRING) STRING",
        "Converts to lower case.",
        a -> a.string(0).toLowerCase(Locale.ROOT));
    s.strict(
        "INITCAP(text STRING) STRING",
        "Converts the first letter of each word to upper case, and the others to lower case.",
        a ->
            Patterns.matcher("(?<!\\S)\\S", a.string(0).toLowerCase(Locale.ROOT))
                .replaceAll(
                    first -> Matcher.quoteReplacement(first.group().toUpperCase(Locale.ROOT))));
    s.strict(
        "TRIM(text STRING) STRING",
        "Removes leading and trailing blanks.",
        a -> a.string(0).trim());
    s.strict(
        "LEN(text STRING) INTEGER",
        "Returns the number of UTF-16 code units, so an emoji counts as two.",
        a -> a.string(0).length());
    s.strict(
        "CHR(codePoint INTEGER) STRING",
        "Returns a Unicode character.",
        a -> Character.toString(a.integer(0)));
    s.strict(
        "CHR(escapes STRING) STRING",
        "Returns the character of one or two UTF-16 escapes, such as `'\\u00e9'`.",
        a -> unescape(a.string(0)));
    s.strict(
        "MD5(text STRING) STRING",
        "Returns the MD5 hash of the text in UTF-8, as 32 hexadecimal digits.",
        a -> md5(a.string(0)));
    s.changing("UUID() STRING", "Returns a random UUID.", _ -> UUID.randomUUID().toString());
    s.strict(
        "INSTR(text STRING, part STRING, [position INTEGER], [occurrence INTEGER]) INTEGER",
        "Returns the position of a part, starting at 1, or 0. A negative position searches"
            + " backward.",
        StringFunctions::position);
    s.lenient(
        "ELT(n INTEGER, value STRING...) STRING",
        "Returns the nth value, even if others are NULL.",
        a -> a.nullable(0) instanceof Integer n && n > 0 ? a.nullable(n) : null);
    s.lenient(
        "FIELD(text STRING, value STRING...) INTEGER",
        "Returns the position of the text among the values, or 0 if it is absent or NULL.",
        a -> a.nullable(0) == null ? 0 : a.all().subList(1, a.all().size()).indexOf(a.get(0)) + 1);
  }

  private static void editing(Section s) {
    s.lenient(
        "CONCAT(text STRING...) STRING",
        "Concatenates the texts, ignoring NULL.",
        a -> join(a, 0, ""));
    s.lenient(
        "CONCAT_WS(separator STRING, text STRING...) STRING",
        "Concatenates the texts with a separator, ignoring those that are NULL.",
        a -> a.nullable(0) == null ? null : join(a, 1, a.string(0)));
    s.strict(
        "SUBSTRING(text STRING, position INTEGER, [length INTEGER]) STRING",
        "Returns the part from a position, starting at 1. A negative position counts from the end.",
        a -> {
          int size = a.string(0).length();
          int start = Math.clamp(a.integer(1) < 0 ? size + a.bigint(1) : a.bigint(1) - 1, 0, size);
          return a.string(0)
              .substring(start, Math.clamp((long) start + a.integer(2, size), start, size));
        });
    s.strict(
        "REPLACE(text STRING, part STRING, replacement STRING) STRING",
        "Replaces each occurrence of a part.",
        a ->
            replace(
                a.string(0), Pattern.quote(a.string(1)), Matcher.quoteReplacement(a.string(2))));
    s.strict(
        "LPAD(text STRING, length INTEGER, padding STRING) STRING",
        "Pads the text on the left, or truncates it, to a length.",
        a -> pad(a, true));
    s.strict(
        "RPAD(text STRING, length INTEGER, padding STRING) STRING",
        "Pads the text on the right, or truncates it, to a length.",
        a -> pad(a, false));
    s.strict(
        "SPLIT(text STRING, delimiter STRING) ARRAY<STRING>",
        "Splits at each delimiter, or into characters if the delimiter is empty.",
        a -> split(a.string(0), a.string(1)));
    s.strict(
        "SPLIT_TO_MAP(text STRING, entryDelimiter STRING, keyDelimiter STRING) MAP<STRING,STRING>",
        "Splits into entries, and each entry into a key and a value.",
        StringFunctions::splitToMap);
  }

  private static void regularExpressions(Section s) {
    s.strict(
        "REGEXP_EXTRACT(regex STRING, text STRING, [group INTEGER]) STRING",
        "Returns the first match of a Java regular expression, or a group of it.",
        a -> matches(a).limit(1).filter(Objects::nonNull).findFirst().orElse(null));
    s.strict(
        "REGEXP_EXTRACT_ALL(regex STRING, text STRING, [group INTEGER]) ARRAY<STRING>",
        "Returns all matches, or a group of each.",
        a -> matches(a).toList());
    s.strict(
        "REGEXP_REPLACE(text STRING, regex STRING, replacement STRING) STRING",
        "Replaces each match. `$1` in the replacement is the first group.",
        a -> replace(a.string(0), a.string(1), a.string(2)));
    s.strict(
        "REGEXP_SPLIT_TO_ARRAY(text STRING, regex STRING) ARRAY<STRING>",
        "Splits at each match.",
        a -> List.of(Patterns.split(a.string(1), a.string(0))));
  }

  private static void masks(Section s) {
    s.lenient(
        "MASK(text STRING, " + MASKS + ") STRING",
        "Replaces upper-case letters, lower-case letters, digits and other characters, by default"
            + " with `X`, `x`, `n` and `-`. A NULL mask leaves its characters unchanged.",
        a -> a.nullable(0) == null ? null : mask(a.string(0), a, 1));
    for (boolean left : List.of(true, false)) {
      String signature =
          (left ? "LEFT" : "RIGHT") + "(text STRING, n INTEGER, " + MASKS + ") STRING";
      String part = "the " + (left ? "first" : "last") + " n characters, as MASK does.";
      s.lenient("MASK_" + signature, "Masks " + part, a -> maskPart(a, left, left));
      s.lenient("MASK_KEEP_" + signature, "Masks all but " + part, a -> maskPart(a, left, !left));
    }
  }

  private static void bytes(Section s) {
    Stream.of("CONCAT", "CONCAT_WS", "SUBSTRING", "LPAD", "RPAD", "SPLIT")
        .forEach(name -> overloadForBytes(s, name));
    s.strict(
        "UUID(bytes BYTES) STRING",
        "Formats 16 bytes as a UUID.",
        a -> {
          ByteBuffer bits = buffer(a, 16);
          return new UUID(bits.getLong(), bits.getLong()).toString();
        });
    s.strict("LEN(bytes BYTES) INTEGER", "Returns the number of bytes.", a -> a.bytes(0).length);
    s.strict(
        "TO_BYTES(text STRING, encoding STRING) BYTES",
        "Decodes a text in the encoding `'hex'`, `'base64'`, `'utf8'` or `'ascii'`.",
        a -> ByteBuffer.wrap(decode(a.string(0), a.string(1))));
    s.strict(
        "FROM_BYTES(bytes BYTES, encoding STRING) STRING",
        "Returns bytes as a text in an encoding of TO_BYTES.",
        a -> encode(a.bytes(0), a.string(1)));
    s.strict(
        "ENCODE(text STRING, inputEncoding STRING, encoding STRING) STRING",
        "Converts between the encodings of TO_BYTES.",
        a -> {
          String text = encode(decode(a.string(0), a.string(1)), a.string(2));
          return a.string(2).equalsIgnoreCase("hex") ? text.toLowerCase(Locale.ROOT) : text;
        });
    String order = " bytes, in the order `'BIG_ENDIAN'` (the default) or `'LITTLE_ENDIAN'`.";
    String parameters = "_FROM_BYTES(bytes BYTES, [order STRING]) ";
    s.strict("INT" + parameters + "INTEGER", "Reads 4" + order, a -> buffer(a, 4).getInt());
    s.strict("BIGINT" + parameters + "BIGINT", "Reads 8" + order, a -> buffer(a, 8).getLong());
    s.strict("DOUBLE" + parameters + "DOUBLE", "Reads 8" + order, a -> buffer(a, 8).getDouble());
  }

  /** Applies a function on strings to bytes, by treating each byte as a character. */
  private static void overloadForBytes(Section s, String name) {
    SqlFunction original =
        s.functions().stream().filter(f -> f.name().equals(name)).findFirst().orElseThrow();
    s.custom(
        original
            .toString()
            .replace("text ", "bytes ")
            .replace(" STRING", " BYTES")
            .replace("<STRING", "<BYTES"),
        "Does the same with bytes.",
        (call, terms, type) -> {
          List<Term> texts = terms.stream().map(StringFunctions::asCharacters).toList();
          Term result = original.implementation().apply(call, texts, type);
          return Term.strict("BYTES", type, List.of(result), a -> asBytes(a.get(0)));
        });
  }

  private static Term asCharacters(Term term) {
    return term.type() == Primitive.BYTES
        ? Term.strict(
            "CHARACTERS", Primitive.STRING, List.of(term), a -> new String(a.bytes(0), ISO_8859_1))
        : term;
  }

  private static Object asBytes(Object value) {
    return value instanceof List<?> texts
        ? texts.stream().map(StringFunctions::asBytes).toList()
        : ByteBuffer.wrap(((String) value).getBytes(ISO_8859_1));
  }

  private static @Nullable String unescape(String escapes) {
    if (!escapes.matches("(\\\\u\\p{XDigit}{4}){1,2}")) {
      return null;
    }
    return new String(HexFormat.of().parseHex(escapes.replace("\\u", "")), UTF_16BE);
  }

  private static void urls(Section s) {
    url(s, "PROTOCOL", "STRING", URI::getScheme);
    url(s, "HOST", "STRING", URI::getHost);
    url(s, "PORT", "INTEGER", uri -> uri.getPort() < 0 ? null : uri.getPort());
    url(s, "PATH", "STRING", URI::getPath);
    url(s, "QUERY", "STRING", URI::getQuery);
    url(s, "FRAGMENT", "STRING", URI::getFragment);
    s.strict(
        "URL_EXTRACT_PARAMETER(url STRING, name STRING) STRING",
        "Returns the decoded value of a query parameter.",
        a ->
            split(Objects.toString(URI.create(a.string(0)).getRawQuery(), ""), "&").stream()
                .map(parameter -> parameter.split("=", 2))
                .filter(pair ->
                    pair.length == 2 && URLDecoder.decode(pair[0], UTF_8).equals(a.string(1)))
                .map(pair -> URLDecoder.decode(pair[1], UTF_8))
                .findFirst()
                .orElse(null));
    s.strict(
        "URL_ENCODE_PARAM(text STRING) STRING",
        "Escapes a query parameter.",
        a -> URLEncoder.encode(a.string(0), UTF_8));
    s.strict(
        "URL_DECODE_PARAM(text STRING) STRING",
        "Unescapes a query parameter.",
        a -> URLDecoder.decode(a.string(0), UTF_8));
  }

  private static void url(Section s, String name, String type, UrlPart part) {
    s.strict(
        "URL_EXTRACT_" + name + "(url STRING) " + type,
        "Returns the " + name.toLowerCase(Locale.ROOT) + " of a URL.",
        a -> part.apply(URI.create(a.string(0))));
  }

  private static String join(Arguments a, int first, String separator) {
    return a.all().stream()
        .skip(first)
        .filter(Objects::nonNull)
        .map(String.class::cast)
        .collect(joining(separator));
  }

  private static int position(Arguments a) {
    String text = a.string(0);
    boolean backward = a.integer(2, 1) < 0;
    int index = backward ? text.length() + a.integer(2) + 1 : a.integer(2, 1) - 2;
    if (a.integer(2, 1) == 0 || a.integer(3, 1) < 1 || a.string(1).isEmpty()) {
      return 0;
    }
    for (int remaining = a.integer(3, 1); remaining > 0; remaining--) {
      index =
          backward
              ? text.lastIndexOf(a.string(1), index - 1)
              : text.indexOf(a.string(1), index + 1);
      if (index < 0) {
        return 0;
      }
    }
    return index + 1;
  }

  private static String replace(String text, String regex, String replacement) {
    Matcher matcher = Patterns.matcher(regex, text);
    StringBuilder result = new StringBuilder();
    while (matcher.find()) {
      matcher.appendReplacement(result, replacement);
      Values.checkGenerated(result.length() - matcher.end());
    }
    return matcher.appendTail(result).toString();
  }

  private static @Nullable String pad(Arguments a, boolean left) {
    String text = a.string(0);
    int missing = a.integer(1) - text.length();
    if (a.integer(1) < 0 || a.string(2).isEmpty()) {
      return null;
    } else if (missing <= 0) {
      return text.substring(0, a.integer(1));
    }
    Values.checkGenerated(missing);
    String padding = a.string(2).repeat(missing / a.string(2).length() + 1).substring(0, missing);
    return left ? padding + text : text + padding;
  }

  private static List<String> split(String text, String delimiter) {
    return List.of(Patterns.split(delimiter.isEmpty() ? "" : Pattern.quote(delimiter), text));
  }

  private static @Nullable Object splitToMap(Arguments a) {
    if (a.string(1).isEmpty() || a.string(2).isEmpty()) {
      return null;
    }
    Map<String, String> map = new LinkedHashMap<>();
    for (String entry : split(a.string(0), a.string(1))) {
      List<String> parts = split(entry, a.string(2));
      if (parts.size() > 1) {
        map.put(parts.getFirst(), parts.get(1));
      }
    }
    return map;
  }

  private static Stream<@Nullable String> matches(Arguments a) {
    return Patterns.matcher(a.string(0), a.string(1)).results().map(m -> m.group(a.integer(2, 0)));
  }

  private static @Nullable String maskPart(Arguments a, boolean countsFromLeft, boolean masksLeft) {
    if (!(a.nullable(0) instanceof String text)) {
      return null;
    } else if (a.integer(1) < 0) {
      throw new IllegalArgumentException("The number of characters is negative");
    }
    int count = Math.min(a.integer(1), text.length());
    String left = text.substring(0, countsFromLeft ? count : text.length() - count);
    String right = text.substring(left.length());
    return masksLeft ? mask(left, a, 2) + right : left + mask(right, a, 2);
  }

  private static String mask(String text, Arguments a, int firstMask) {
    StringBuilder result = new StringBuilder();
    for (int c : text.codePoints().toArray()) {
      int kind =
          Character.isUpperCase(c)
              ? 0
              : Character.isLowerCase(c) ? 1 : Character.isDigit(c) ? 2 : 3;
      if (!a.has(firstMask + kind)) {
        result.append(DEFAULT_MASKS.charAt(kind));
      } else {
        result.appendCodePoint(
            a.nullable(firstMask + kind) instanceof String mask ? mask.codePointAt(0) : c);
      }
    }
    return result.toString();
  }

  static byte[] checkEncoding(String encoding) {
    return decode("", encoding);
  }

  private static byte[] decode(String text, String encoding) {
    return switch (encoding.toLowerCase(Locale.ROOT)) {
      case "hex" -> HexFormat.of().parseHex(hexDigits(text));
      case "base64" -> Base64.getDecoder().decode(text.replaceAll("\\s", ""));
      case "utf8" -> text.getBytes(UTF_8);
      case "ascii" -> text.getBytes(US_ASCII);
      default -> throw new IllegalArgumentException("Expected hex, base64, utf8 or ascii");
    };
  }

  private static String encode(byte[] bytes, String encoding) {
    checkEncoding(encoding);
    return switch (encoding.toLowerCase(Locale.ROOT)) {
      case "hex" -> HexFormat.of().withUpperCase().formatHex(bytes);
      case "base64" -> Base64.getEncoder().encodeToString(bytes);
      case "utf8" -> new String(bytes, UTF_8);
      default -> new String(bytes, US_ASCII);
    };
  }

  /** Accepts the notations 6f66, 0x6f66 and X'6f66'. Only the second can omit a leading zero. */
  private static String hexDigits(String text) {
    if (text.regionMatches(true, 0, "0x", 0, 2)) {
      return "0".repeat(text.length() % 2) + text.substring(2);
    }
    boolean isQuoted =
        text.length() > 2 && text.regionMatches(true, 0, "x'", 0, 2) && text.endsWith("'");
    return isQuoted ? text.substring(2, text.length() - 1) : text;
  }

  private static String md5(String text) {
    try {
      return HexFormat.of()
          .formatHex(MessageDigest.getInstance("MD5").digest(text.getBytes(UTF_8)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("This JVM does not provide MD5", e);
    }
  }

  private static ByteBuffer buffer(Arguments a, int size) {
    if (a.bytes(0).length != size) {
      throw new IllegalArgumentException("Expected " + size + " bytes");
    }
    return ByteBuffer.wrap(a.bytes(0)).order(byteOrder(a.string(1, "BIG_ENDIAN")));
  }

  static ByteOrder byteOrder(String name) {
    return switch (name.toUpperCase(Locale.ROOT)) {
      case "BIG_ENDIAN" -> ByteOrder.BIG_ENDIAN;
      case "LITTLE_ENDIAN" -> ByteOrder.LITTLE_ENDIAN;
      default -> throw new IllegalArgumentException("Expected BIG_ENDIAN or LITTLE_ENDIAN");
    };
  }
}
