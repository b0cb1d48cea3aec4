package io.milena.sql.function;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.sql.TestCatalog;
import io.milena.sql.model.SqlType.Decimal;
import io.milena.sql.plan.RowCounters;
import io.milena.sql.plan.Translation;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

/** Compares the operations on decimals of every precision with {@link BigDecimal}. */
@Seeded
class RandomDecimalsTest {
  private TestCatalog catalog;
  private List<Object> row;
  private String inputs;

  @Test
  void resultIsExactOrACountedError() {
    for (long seed : Seeds.range(4)) {
      Random random = new Random(seed);
      for (int precision = 1; precision <= Decimal.MAX_PRECISION; precision++) {
        Decimal left = new Decimal(precision, random.nextInt(precision + 1));
        int other = Math.min(Decimal.MAX_PRECISION, random.nextInt(1, 50));
        Decimal right = new Decimal(other, random.nextInt(other + 1));
        BigDecimal a = value(left, random);
        BigDecimal near = a.setScale(right.scale(), RoundingMode.DOWN);
        BigDecimal b = random.nextBoolean() && holds(right, near) ? near : value(right, random);
        catalog =
            new TestCatalog(
                "CREATE TABLE t (id INT PRIMARY KEY, a %s, b %s) WITH (KAFKA_TOPIC = 't', FORMAT = 'JSON')"
                    .formatted(left, right));
        row = List.of(1, a, b, 0L, 0, 0L);
        inputs = "seed %d, a = %s %s, b = %s %s".formatted(seed, left, a, right, b);
        assertComparisons(a.compareTo(b));
        assertArithmetic(a, b, left);
      }
    }
  }

  private static BigDecimal value(Decimal type, Random random) {
    int digits = random.nextBoolean() ? type.precision() : random.nextInt(type.precision() + 1);
    BigInteger unscaled = new BigInteger(130, random).mod(BigInteger.TEN.pow(digits));
    return new BigDecimal(random.nextBoolean() ? unscaled : unscaled.negate(), type.scale());
  }

  private static boolean holds(Decimal type, BigDecimal number) {
    return number.stripTrailingZeros().scale() <= type.scale()
        && number.setScale(type.scale()).precision() <= type.precision();
  }

  private void assertComparisons(int order) {
    assertConditions("a = b, a IN (b), a IS NOT DISTINCT FROM b, a BETWEEN b AND b", order == 0);
    assertConditions("ARRAY[a] = ARRAY[b], ARRAY_CONTAINS(ARRAY[a], b)", order == 0);
    assertConditions("a < b, b > a, NOT a >= b", order < 0);
  }

  private void assertConditions(String conditions, boolean expected) {
    RowCounters counters = new RowCounters();
    assertThat(select(conditions).direct().apply(row, counters))
        .as("%s: %s", inputs, conditions)
        .containsOnly(expected);
    assertThat(counters.errors()).as(inputs).isZero();
  }

  private void assertArithmetic(BigDecimal a, BigDecimal b, Decimal left) {
    assertResult("a + b", left, _ -> a.add(b));
    assertResult("a - b", left, _ -> a.subtract(b));
    assertResult("a * b", left, _ -> a.multiply(b));
    assertResult("GREATEST(a, b)", left, _ -> a.max(b));
    assertResult("COALESCE(a, b)", left, _ -> a);
    assertResult("CASE WHEN a < b THEN a ELSE b END", left, _ -> a.min(b));
    assertConditions("a * 1 = a, a + 0 = a", true);
    if (b.signum() != 0) {
      assertResult("a % b", left, _ -> a.remainder(b));
      assertResult("a / b", left, scale -> a.divide(b, scale, RoundingMode.HALF_UP));
    }
  }

  private void assertResult(String expression, Decimal left, IntFunction<BigDecimal> byScale) {
    Translation query = select(expression);
    Decimal type = (Decimal) query.output().columns().getFirst().type();
    BigDecimal exact = byScale.apply(type.scale());
    RowCounters counters = new RowCounters();
    String description = inputs + ": " + expression;
    boolean fits = holds(type, exact);

    assertThat(query.direct().apply(row, counters).getFirst())
        .as(description)
        .isEqualTo(fits ? exact.setScale(type.scale()) : null);
    assertThat(counters.errors()).as(description).isEqualTo(fits ? 0 : 1);
    assertThat(type.scale()).as(description).isGreaterThanOrEqualTo(left.scale());
    assertThat(type.precision())
        .as(description)
        .isBetween(fits ? 1 : Decimal.MAX_PRECISION, Decimal.MAX_PRECISION);
  }

  private Translation select(String expressions) {
    return catalog.translate("SELECT " + expressions + " FROM t");
  }
}
