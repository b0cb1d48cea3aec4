package io.milena.sql.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.sql.recovery.Leadership.Claim;
import io.milena.sql.recovery.Leadership.Role;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Simulates servers that crash, pause and write late, on a file without conditional writes. */
@Seeded
class LeadershipTest {

  private static final long TICK_MS = 100;

  /** The part of the 30 s for a takeover that the election may use. */
  private static final long ELECTION_MS_MAX = 20_000;

  private Claim file;
  private long nowMs;
  private int processes;

  private final class Server {
    final String directory;
    Leadership leadership;
    Claim unwritten;
    long nextMs;

    Server(String directory) {
      this.directory = directory;
      restartAt(nowMs);
    }

    void restartAt(long timeMs) {
      leadership = new Leadership("process-" + processes++, directory);
      unwritten = null;
      nextMs = timeMs;
    }

    /** A read and the write that follows it are separate steps. */
    void step(Random random) {
      if (nowMs < nextMs) {
        return;
      } else if (unwritten != null) {
        file = unwritten;
        unwritten = null;
      } else {
        unwritten = leadership.onRead(file, nowMs);
      }
      boolean isBrief = unwritten != null || leadership.role() == Role.CANDIDATE;
      nextMs = nowMs + (isBrief ? 0 : Leadership.INTERVAL_MS) + random.nextInt(300);
      if (leadership.role() == Role.DEPOSED) {
        restartAt(nowMs + random.nextInt(3_000));
      }
    }
  }

  private void run(List<Server> servers, long durationMs, Random random, Runnable eachTick) {
    for (long endMs = nowMs + durationMs; nowMs < endMs; nowMs += TICK_MS) {
      Collections.shuffle(servers, random);
      servers.forEach(server -> server.step(random));
      eachTick.run();
    }
  }

  private static List<Server> active(List<Server> servers) {
    return servers.stream().filter(server -> server.leadership.role() == Role.ACTIVE).toList();
  }

  private void injectFault(List<Server> servers, Random random) {
    Server victim = servers.getFirst();
    switch (random.nextInt(200)) {
      case 0 -> victim.restartAt(nowMs + random.nextInt(20_000));
      case 1 -> victim.nextMs = nowMs + random.nextInt(20_000);
      case 2 -> {
        file = Optional.ofNullable(victim.leadership.release()).orElse(file);
        victim.restartAt(nowMs + random.nextInt(20_000));
      }
      default -> {}
    }
  }

  @Test
  void oneServerBecomesActiveAfterAnyFaultsStaysSoAndIsReplacedInTime() {
    for (long seed : Seeds.range(300)) {
      Random random = new Random(seed);
      file = null;
      List<Server> servers =
          new ArrayList<>(List.of(new Server("a"), new Server("b"), new Server("c")));
      run(servers, 120_000, random, () -> injectFault(servers, random));
      run(servers, 20_000 + ELECTION_MS_MAX, random, () -> {});
      List<Server> elected = active(servers);
      assertThat(elected).as("seed %d", seed).hasSize(1);
      run(
          servers,
          30_000,
          random,
          () -> assertThat(active(servers)).as("seed %d", seed).isEqualTo(elected));

      servers.removeAll(elected);
      run(servers, ELECTION_MS_MAX, random, () -> {});

      assertThat(active(servers)).as("seed %d: after a crash", seed).hasSize(1);
    }
  }

  @Test
  void outageOfAllServersIsNoReasonToTakeOver() {
    Claim other = new Claim(1, "other", "b", 5, false);
    Leadership standby = new Leadership("own", "a");

    assertThat(standby.onRead(other, 0)).isNull();
    assertThat(standby.onRead(other, 60_000)).isNull();
  }

  @Test
  void claimThatWasReleasedOrIsOfTheSameDirectoryIsTakenAtOnce() {
    for (Claim vacant :
        List.of(new Claim(4, "other", "b", 5, true), new Claim(4, "other", "a", 5, false))) {
      Leadership server = new Leadership("own", "a");
      Claim written = server.onRead(vacant, 0);
      server.onRead(written, 1);

      assertThat(written.term()).isEqualTo(5);
      assertThat(server.role()).isEqualTo(Role.ACTIVE);
    }
  }
}
