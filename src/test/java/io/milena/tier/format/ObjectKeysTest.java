package io.milena.tier.format;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.metadata.image.tier.ObjectId;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class ObjectKeysTest {

  private static final Pattern OWN =
      Pattern.compile(".*/[0-9a-f]{16}/(\\d+-){7}[0-9a-f]{16}(\\.[^/]*\\.tmp)?");
  private static final String CHARACTERS = "09afAg-+/.\u0663";

  static List<Long> seeds() {
    return Seeds.range(3);
  }

  /** The sweep deletes what it can parse, so a similar key of another program must not match. */
  @ParameterizedTest
  @MethodSource("seeds")
  @Seeded
  void onlyOwnKeysAreParsed(long seed) {
    Random random = new Random(seed);
    for (int round = 0; round < 3_000; round++) {
      ObjectId id =
          new ObjectId(7, 1, random.nextLong(), 2, 30, 400, 500, 600, 700, random.nextLong());
      String key = ObjectKeys.of(id) + (random.nextBoolean() ? "" : ".1.tmp");
      assertThat(ObjectKeys.parse(7, key)).isEqualTo(id);

      int at = random.nextInt(key.length());
      int character = random.nextInt(CHARACTERS.length());
      String edited =
          key.substring(0, at)
              + CHARACTERS.substring(character, character + random.nextInt(2))
              + key.substring(at + random.nextInt(2));
      assertThat(ObjectKeys.parse(7, edited) != null)
          .as(edited)
          .isEqualTo(OWN.matcher(edited).matches());
    }
  }
}
