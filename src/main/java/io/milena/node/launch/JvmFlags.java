package io.milena.node.launch;

import java.io.IOException;
import java.io.StreamTokenizer;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Reads JVM flags from variables and argument files, to find out what the user has chosen. */
final class JvmFlags {

  private static final List<String> FILE_PREFIXES = List.of("@", "-XX:VMOptionsFile=");

  private JvmFlags() {}

  /** Returns the flags in a text, without comments. A quoted part is one flag. */
  static List<String> parse(String text) throws IOException {
    StreamTokenizer tokens = new StreamTokenizer(new StringReader(text));
    tokens.resetSyntax();
    tokens.whitespaceChars(0, ' ');
    tokens.wordChars('!', 255);
    tokens.commentChar('#');
    tokens.quoteChar('"');
    tokens.quoteChar('\'');
    List<String> flags = new ArrayList<>();
    while (tokens.nextToken() != StreamTokenizer.TT_EOF) {
      flags.add(tokens.sval);
    }
    return flags;
  }

  /**
   * Replaces each flag that names a file with the flags in that file. An unreadable file is left to
   * the JVM, which reports it.
   */
  static List<String> expand(List<String> flags) throws IOException {
    List<String> expanded = new ArrayList<>();
    for (String flag : flags) {
      List<String> replacement = List.of(flag);
      for (String prefix : FILE_PREFIXES) {
        if (flag.startsWith(prefix)) {
          Path file = Path.of(flag.substring(prefix.length()));
          if (Files.isRegularFile(file) && Files.isReadable(file)) {
            replacement = parse(Files.readString(file, StandardCharsets.ISO_8859_1));
          }
        }
      }
      expanded.addAll(replacement);
    }
    return expanded;
  }

  /** Returns the bytes of a size such as {@code 2g}, or 0 if it is not a size. */
  static long bytesOf(String size) {
    if (!size.matches("[0-9]{1,18}[kKmMgGtT]?")) {
      return 0;
    }
    int unit = "kmgt".indexOf(Character.toLowerCase(size.charAt(size.length() - 1))) + 1;
    long number = Long.parseLong(unit == 0 ? size : size.substring(0, size.length() - 1));
    return number > Long.MAX_VALUE >> (10 * unit) ? 0 : number << (10 * unit);
  }
}
