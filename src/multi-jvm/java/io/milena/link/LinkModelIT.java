package io.milena.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.link.LinkedCluster.Result;
import io.milena.metadata.image.Mirror.State;
import io.milena.node.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Moves applications between two real nodes with the real commands, while a {@link LinkModel} acts
 * between and during them. A command may name only differences that the model has caused, and after
 * each exit code 0, both nodes must match the model. A seed fixes the actions, but not their
 * timing.
 */
@Tag("link")
@Isolated
@Timeout(600)
@Seeded
class LinkModelIT {

  private static final Pattern ITEM = Pattern.compile("(?m)^(\\S+)\n  Difference:");

  private Random random;
  private LinkModel model;
  private String user;
  private ModelNode linking;
  private ModelNode source;
  private long throttle = 100_000_000;

  static List<Long> seeds() {
    return Seeds.range(3);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void nothingIsLeftBehind(long seed, @TempDir Path directory) throws Exception {
    random = new Random(new SplittableRandom(seed).nextLong());
    user = seed % 3 == 0 ? "root" : "link";
    try (ModelNode first = new ModelNode(directory.resolve("first"));
        ModelNode second = new ModelNode(directory.resolve("second"))) {
      for (ModelNode node : List.of(first, second)) {
        node.allowEverything("ANONYMOUS");
        node.allowEverything("link");
      }
      source = first;
      linking = second;
      model = new LinkModel(random, first, second);
      try {
        awaitCopy();
        List<Executable> trips =
            new ArrayList<>(
                List.of(
                    this::migrateAndReturn,
                    this::failOverAndBack,
                    random.nextBoolean() ? this::migrateAndReturn : this::exchangeRoles));
        Collections.shuffle(trips, random);
        for (Executable trip : trips) {
          trip.execute();
        }
      } catch (Throwable failure) {
        throw new AssertionError("seed %d failed after %s".formatted(seed, model.history), failure);
      }
    }
  }

  private void migrateAndReturn() throws Throwable {
    promote();
    act(false, true);
    succeed("reverse l", run("reverse l"));
    model.assertPassiveIsClosed();
    awaitCopy();
    switchWith("reverse l --finish", State.FINISHING);
    act(false, false);
    linking.clients.link(0, "resume l");
    model.forgetDifferences();
    awaitCopy();
  }

  private void exchangeRoles() throws Throwable {
    promote();
    failBack();
  }

  private void promote() throws Throwable {
    switchWith("promote l", State.PROMOTING);
  }

  private void failOverAndBack() throws Throwable {
    act(true, false);
    model.produce("in");
    awaitCopy();
    linking.clients.link(0, "pause l --topics out");
    restartLink(); // This ends the fetch that was in flight.
    model.processIntoLostOutput();
    restartLink();
    Await.until(
        () -> linking.clients.tryLink("status").output().contains("do not advance"),
        "a copy of the offsets");
    source.stop();
    List.of("source", "records:out", "transactions:in", "transactions:out")
        .forEach(model::mayAccept);
    succeed("failover l", run("failover l"));
    assertThat(model.accepted).contains("source", "records:out");
    model.switchOver();
    model.assertMatches(linking);
    source.start();
    model.mayAccept("records:out");
    model.produce("in");
    model.deleteRecords("in", false);
    failBack();
  }

  private void failBack() throws Throwable {
    act(false, false);
    model.expectDeletedGroups();
    linking = model.passive;
    source = model.active;
    String command = "reverse l" + source.asSource(user);
    succeed(command, run(command));
    model.forgetDifferences();
    model.assertPassiveIsClosed();
    awaitCopy();
  }

  /** An open transaction keeps the command in a state, so that actions can run during it. */
  private void switchWith(String command, State during) throws Throwable {
    boolean isReturn = during == State.FINISHING;
    if (random.nextBoolean()) {
      model.commitInPassiveCluster();
    }
    act(!isReturn, isReturn);
    LinkedCluster origin = model.active.clients;
    try (var producer = origin.transactional("in")) {
      if (isReturn) {
        producer.beginTransaction();
        producer.send(new ProducerRecord<>("in", 0, null, "aborted")).get();
      } else {
        origin.beginEmptyTransaction("in");
      }
      CompletableFuture<Result> running = startUntil(command, during);
      act(!isReturn, isReturn);
      origin.transactional("in").close(); // This aborts the transaction.
      succeed(command, running.get());
      producer.close(Duration.ZERO);
    }
    model.assertMatches(model.active);
    model.assertMatches(model.passive);
    model.switchOver();
    model.assertPassiveIsClosed();
    model.produce("out");
  }

  private CompletableFuture<Result> startUntil(String command, State state) throws Throwable {
    while (true) {
      String line = commandLine(command);
      var running =
          CompletableFuture.supplyAsync(
              () -> linking.clients.tryLink(line), Thread.ofPlatform()::start);
      Await.until(
          () -> running.isDone() || linking.image().topics().mirror("in").state() == state,
          command);
      if (!running.isDone()) {
        return running;
      }
      resolve(running.get());
    }
  }

  private void succeed(String command, Result first) throws Throwable {
    Result result = first;
    if (result.output().contains("no node of Milena")) { // The node was restarted.
      result = run(command);
    }
    for (; result.exitCode() != 0; result = run(command)) {
      resolve(result);
    }
  }

  private void resolve(Result result) throws Throwable {
    List<String> items =
        ITEM.matcher(result.output()).results().map(each -> each.group(1)).distinct().toList();
    model.history.add("the command names " + items);
    assertThat(items).as(result.output()).isNotEmpty().isSubsetOf(model.remedies.keySet());
    assertThat(result.output()).as("the block is undone").doesNotContain("promoting", "finishing");
    assertThat(LinkAcls.blocks(model.active.image().security().acls(), List.of("in", "out")))
        .isEmpty();
    for (String item : items) {
      model.remedies.remove(item).execute();
    }
  }

  private Result run(String command) {
    return linking.clients.tryLink(commandLine(command));
  }

  private String commandLine(String command) {
    model.history.add(command);
    return command
        + model.accepted.stream().map(item -> " --accept " + item).collect(Collectors.joining());
  }

  private void act(boolean isMirrored, boolean willReturn) throws Exception {
    for (int left = 2 + random.nextInt(5); left > 0; left--) {
      if (random.nextInt(10) == 0) {
        ModelNode node = random.nextInt(3) == 0 ? source : linking;
        model.history.add(node == source ? "restart the source" : "restart the link's node");
        node.stop();
        node.start();
      }
      model.act(isMirrored, willReturn);
    }
  }

  /** Discards everything that the link has in memory, and starts a periodic copy at once. */
  private void restartLink() throws IOException {
    linking.clients.link(
        0, "create l --replace --topics .* --throttle " + throttle++ + source.asSource(user));
  }

  private void awaitCopy() throws Exception {
    model.history.add("wait for the copy");
    restartLink();
    model.assertMatches(model.active);
    Await.await("the copy")
        .pollInterval(Duration.ofMillis(250))
        .untilAsserted(() -> model.assertMatches(model.passive));
  }
}
