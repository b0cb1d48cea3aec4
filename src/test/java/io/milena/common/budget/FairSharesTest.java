package io.milena.common.budget;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FairSharesTest {

  private static long takeAll(FairShares shares, String user) {
    long amount = shares.headroom(user);
    shares.add(user, amount);
    return amount;
  }

  @Test
  void firstUserGetsTheCapacityAndLaterOnesShareTheReserve() {
    FairShares shares = new FairShares(1_200);
    assertThat(IntStream.range(0, 4).mapToLong(user -> takeAll(shares, "user-" + user)))
        .containsExactly(1_200L, 300L, 100L, 50L);
    assertThat(IntStream.range(0, 4).mapToLong(user -> shares.headroom("user-" + user)))
        .containsOnly(0L);
    assertThat(shares.largest(2)).containsExactly("user-0", "user-1");
  }

  @Test
  void usersThatHoldNothingDoNotShrinkAShare() {
    FairShares shares = new FairShares(1_200);
    for (int user = 0; user < 1_000; user++) {
      shares.add("user-" + user, 1);
      shares.add("user-" + user, -1);
    }
    takeAll(shares, "large");
    assertThat(shares.headroom("small")).isEqualTo(300);
  }

  @Test
  void additionThatFillsTheBudgetDoesNotEmptyTheReserve() {
    FairShares shares = new FairShares(1_200);
    shares.add("large", 1_199);
    shares.add("large", 5_000);
    assertThat(shares.headroom("large")).isZero();
    assertThat(shares.headroom("small")).isEqualTo(300);
    shares.add("large", -5_000);
    shares.add("large", 1);
    assertThat(shares.headroom("small")).isEqualTo(300);
  }

  @Test
  void acceptsTheExtremesOfASetting() {
    assertThat(new FairShares(0).headroom("ana")).isZero();
    assertThat(new FairShares(Long.MAX_VALUE).shareOf("ana")).isGreaterThan(1L << 60);
  }

  @Test
  @Seeded
  void greedyUsersNeverExceedTheBoundOrLockOutANewUser() {
    for (long seed : Seeds.range(100)) {
      Random random = new Random(seed);
      long capacity = random.nextLong(1_000_000, 1_000_000_000);
      FairShares shares = new FairShares(capacity);
      int userCount = random.nextInt(1, 40);
      for (int step = 0; step < 300; step++) {
        String user = "user-" + random.nextInt(userCount);
        long headroom = shares.headroom(user);
        long held = shares.heldBy(user);
        switch (random.nextInt(8)) {
          case 0 -> shares.add(user, -held);
          case 1 -> shares.add(user, -random.nextLong(held + 1));
          case 2, 3 -> shares.add(user, random.nextLong(headroom + 1));
          default -> shares.add(user, headroom);
        }
        long users = Math.max(1, shares.largest(userCount).size());
        assertThat(shares.total()).as("seed %d", seed).isBetween(0L, capacity * 3 / 2);
        // Rounding costs at most 1 for each user.
        assertThat(shares.headroom("new"))
            .as("seed %d", seed)
            .isGreaterThanOrEqualTo(capacity / 2 / users / (users + 1) - users);
        if (shares.total() > capacity) {
          assertThat(shares.headroom(shares.largest(1).getFirst())).as("seed %d", seed).isZero();
        }
      }
    }
  }
}
