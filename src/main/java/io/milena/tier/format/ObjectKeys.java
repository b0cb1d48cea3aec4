package io.milena.tier.format;

import io.milena.metadata.image.tier.ObjectId;
import java.util.HexFormat;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Converts between the IDs of objects and their keys. */
final class ObjectKeys {
  private static final HexFormat HEX = HexFormat.of();

  private static final int HEX_DIGITS = 16;
  private static final int NUMBERS = 7;

  private ObjectKeys() {}

  static String objects(long namespace) {
    return Bucket.directory(namespace) + "/objects/";
  }

  static String points(long namespace) {
    return Bucket.directory(namespace) + "/points/";
  }

  static String series(long namespace, long series) {
    return objects(namespace) + HEX.toHexDigits(series) + "/";
  }

  static String of(ObjectId id) {
    return objects(id.namespace()) + name(id);
  }

  /** Returns the key of the second copy of a restore point. */
  static String published(ObjectId id) {
    return points(id.namespace()) + name(id);
  }

  private static String name(ObjectId id) {
    return LongStream.of(
            id.baseOffset(),
            id.endOffset(),
            id.leaderEpoch(),
            id.generation(),
            id.indexPosition(),
            id.manifestPosition(),
            id.sizeBytes())
        .mapToObj(Long::toString)
        .collect(
            Collectors.joining(
                "-", HEX.toHexDigits(id.series()) + "/", "-" + HEX.toHexDigits(id.digest())));
  }

  /**
   * Returns null for a key that Milena has not written. Each listing of the bucket calls this for
   * every object, where a regular expression would take most of the time.
   */
  static @Nullable ObjectId parse(long namespace, String key) {
    int name = key.lastIndexOf('/') + 1;
    int series = name - 1 - HEX_DIGITS;
    // A crash can leave a temporary file in a directory that serves as the store.
    int dot = key.indexOf('.', name);
    int end = dot >= 0 && dot < key.length() - 4 && key.endsWith(".tmp") ? dot : key.length();
    if (series < 1 || key.charAt(series - 1) != '/' || !hasOwnCharacters(key, series, end)) {
      return null;
    }
    try {
      long[] numbers = new long[NUMBERS];
      int at = name;
      for (int i = 0; i < NUMBERS; i++) {
        int dash = key.indexOf('-', at, end);
        numbers[i] = Long.parseLong(key, at, Math.max(at, dash), 10);
        at = dash + 1;
      }
      return end - at != HEX_DIGITS
          ? null
          : new ObjectId(
              namespace,
              (int) numbers[3],
              HexFormat.fromHexDigitsToLong(key, series, name - 1),
              (int) numbers[2],
              numbers[0],
              numbers[1],
              numbers[4],
              numbers[5],
              numbers[6],
              HexFormat.fromHexDigitsToLong(key, at, end));
    } catch (NumberFormatException _) {
      return null;
    }
  }

  private static boolean hasOwnCharacters(String key, int from, int to) {
    for (int i = from; i < to; i++) {
      char each = key.charAt(i);
      if ((each < '/' || each > '9') && (each < 'a' || each > 'f') && each != '-') {
        return false;
      }
    }
    return true;
  }
}
