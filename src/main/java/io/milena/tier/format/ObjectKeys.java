package io.milena.tier.format;

import io.milena.metadata.image.tier.ObjectId;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Converts between the IDs of objects and their keys. */
final class ObjectKeys {
  private static final HexFormat HEX = HexFormat.of();

  /** A crash can leave a temporary file in a directory that serves as the store. */
  private static final Pattern NAME =
      Pattern.compile(".*/([0-9a-f]{16})/((?:\\d{1,19}-){7})([0-9a-f]{16})(\\..*\\.tmp)?");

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

  /** Returns null for a key that Milena has not written. */
  static @Nullable ObjectId parse(long namespace, String key) {
    Matcher name = NAME.matcher(key);
    if (!name.matches()) {
      return null;
    }
    long[] numbers =
        Stream.of(name.group(2).split("-")).mapToLong(Long::parseUnsignedLong).toArray();
    return new ObjectId(
        namespace,
        (int) numbers[3],
        HexFormat.fromHexDigitsToLong(name.group(1)),
        (int) numbers[2],
        numbers[0],
        numbers[1],
        numbers[4],
        numbers[5],
        numbers[6],
        HexFormat.fromHexDigitsToLong(name.group(3)));
  }
}
