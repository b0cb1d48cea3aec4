package io.milena.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/**
 * The fields in which one generated request differs from a plausible one. Few fields are mutated at
 * a time, because a request with many invalid fields is rejected by the first check.
 *
 * <p>A field is identified by its path in the request. Strings hold one byte per character, so that
 * they can contain invalid UTF-8.
 */
final class Mutations {

  /** The kinds of fields that can be mutated. */
  enum Kind {
    LIST,
    TEXT,
    NUMBER
  }

  /** How the keys of the entries of a long list relate to each other. */
  enum Keys {
    REPEATED,
    DISTINCT,
    /** The keys differ, but have the same hash code or fall into the same slot of a hash table. */
    COLLIDING
  }

  /** A list that has at most this many entries, and fewer if the request would be too large. */
  record LongList(int size, Keys keys) {

    /** Returns the string key of an entry. */
    String key(String plausible, int index) {
      StringBuilder key = new StringBuilder(plausible);
      if (keys == Keys.DISTINCT) {
        key.append(index);
      } else if (keys == Keys.COLLIDING) {
        for (int bit = 1; bit < size; bit <<= 1) {
          key.append((index & bit) == 0 ? "Aa" : "BB");
        }
      }
      return key.toString();
    }

    /** Returns the numeric key of an entry. */
    int key(int plausible, int index) {
      return switch (keys) {
        case REPEATED -> plausible;
        case DISTINCT -> index;
        // Kafka's keyed lists have this many slots when they are decoded, or after they have grown.
        case COLLIDING ->
            index * (size % 2 == 0 ? 2 * size + 1 : 3 * Integer.highestOneBit(size) - 1);
      };
    }
  }

  /** The repeated parts of long strings. */
  private static final List<String> FILLERS = List.of("x", "y z ", "\u00ff", "\u00c3\u00a9");

  private static final List<String> SHORT_TEXTS =
      List.of(
          "", ".", "..", "*", "a\nb", "\0", "\u00c3", "\u00ed\u00a0\u0080", "%s", "(a+)+", "-1");

  private static final int[] LIST_SIZES = {0, 40, 1_001, 5_000, 50_000};
  private static final int COLLIDING_NAMES = 16_384;
  private static final int[] TEXT_BYTES = {250, 1_000, 12_000, 32_000, Short.MAX_VALUE};

  /** The number of characters of a long string that no message may quote. */
  private static final int QUOTED_MAX = 150;

  private final Map<String, Object> values = new HashMap<>();
  private final Map<String, String> descriptions = new TreeMap<>();

  /** The key of the entries of a long list, or null if it is their first field. */
  private String keyPath;

  /** Chooses mutations for some of the given fields. */
  Mutations(Map<Kind, List<String>> fields, Random random) {
    for (String path : choose(fields.get(Kind.LIST), random, 0.6, 0.1)) {
      LongList list =
          new LongList(
              LIST_SIZES[random.nextInt(LIST_SIZES.length)], pick(List.of(Keys.values()), random));
      add(path, list, list.size() + " " + list.keys());
    }
    for (String path : choose(fields.get(Kind.TEXT), random, 0.6, 0.15)) {
      if (random.nextInt(4) == 0) {
        String text = pick(SHORT_TEXTS, random);
        add(path, text, escape(text));
      } else {
        String filler = pick(FILLERS, random);
        int bytes = TEXT_BYTES[random.nextInt(TEXT_BYTES.length)];
        int count = (bytes - FuzzCluster.TENANT_PREFIX.length()) / filler.length();
        add(path, FuzzCluster.TENANT_PREFIX + filler.repeat(count), count + " * " + escape(filler));
      }
    }
    for (String path : choose(fields.get(Kind.NUMBER), random, 0.3, 0.1)) {
      long number = pick(List.of(Long.MIN_VALUE, -2L, -1L, 0L, 1L, 2L, Long.MAX_VALUE), random);
      add(path, number, Long.toString(number));
    }
  }

  /** Gives a text field colliding values in all entries of one of the lists that contain it. */
  Mutations(String list, String text) {
    add(list, new LongList(COLLIDING_NAMES, Keys.COLLIDING), "COLLIDING " + text);
    keyPath = text;
  }

  /** Gives the request a client ID that is too long, so that it reaches no handler. */
  void invalidate() {
    add("client_id", "x".repeat(2_000), "2000 * \"x\"");
  }

  /** Returns whether a field may be the key of the entries of a long list. */
  boolean mayBeKey(String path) {
    return keyPath == null || keyPath.equals(path);
  }

  private static List<String> choose(List<String> paths, Random random, double one, double two) {
    double chance = random.nextDouble();
    if (paths == null || chance > one) {
      return List.of();
    }
    return chance > two
        ? List.of(pick(paths, random))
        : List.of(pick(paths, random), pick(paths, random));
  }

  static <T> T pick(List<T> choices, Random random) {
    return choices.get(random.nextInt(choices.size()));
  }

  private void add(String path, Object value, String description) {
    values.put(path, value);
    descriptions.put(path, description);
  }

  private static String escape(String text) {
    StringBuilder escaped = new StringBuilder("\"");
    text.chars()
        .forEach(c -> escaped.append(c < ' ' || c > '~' ? "\\x%02x".formatted(c) : (char) c + ""));
    return escaped.append('"').toString();
  }

  /** Returns the mutation of a list, or null if it is not mutated. */
  LongList list(String path) {
    return values.get(path) instanceof LongList list ? list : null;
  }

  boolean hasLongList() {
    return values.values().stream().anyMatch(LongList.class::isInstance);
  }

  boolean isMutated(String path) {
    return values.containsKey(path);
  }

  String text(String path, String plausible) {
    return values.get(path) instanceof String text ? text : plausible;
  }

  /** Returns a number, limited to the range of a signed integer of the given width. */
  long number(String path, long plausible, int bits) {
    long number = values.get(path) instanceof Long boundary ? boundary : plausible;
    long max = Long.MAX_VALUE >> (Long.SIZE - bits);
    return Math.clamp(number, ~max, max);
  }

  /** Returns whether a message in UTF-8 quotes too much of a long string. */
  static boolean quotesLongText(byte[] message) {
    String text = new String(message, ISO_8859_1);
    return FILLERS.stream()
        .anyMatch(f -> text.contains(f.repeat(f.length() == 4 ? 40 : QUOTED_MAX)));
  }

  @Override
  public String toString() {
    return descriptions.toString();
  }
}
