package io.milena.sql.bridge;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.sql.model.SqlType;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SortableDecimalTest {
  @Test
  @Seeded
  void textHasTheValueAndTheOrderOfItsNumber() {
    for (long seed : Seeds.range(200)) {
      Random random = new Random(seed);
      List<BigDecimal> numbers =
          Stream.generate(() ->
                  new BigDecimal(
                      new BigInteger(random.nextInt(1, 9) * random.nextInt(1, 30), random),
                      random.nextInt(-3, 60) / random.nextInt(1, 20)))
              .map(number ->
                  SqlType.Decimal.normalized(random.nextBoolean() ? number : number.negate()))
              .limit(50)
              .toList();

      assertThat(
              numbers.stream().map(SortableDecimal::encode).sorted().map(SortableDecimal::decode))
          .as("seed %d", seed)
          .containsExactlyElementsOf(numbers.stream().sorted().toList());
    }
  }
}
