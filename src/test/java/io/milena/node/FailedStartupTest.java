package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import io.milena.feature.Feature;
import io.milena.network.handler.ApiHandler;
import io.milena.node.settings.NodeConfig;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

/** Fails the startup of a node at each of its steps, with an Error rather than an exception. */
class FailedStartupTest {

  private final AtomicInteger stepsLeft = new AtomicInteger(Integer.MAX_VALUE);
  private final AtomicInteger openServices = new AtomicInteger();

  @Test
  void leavesNoThreadAndReleasesTheDirectory(@TempDir Path data) throws Exception {
    NodeConfig config = TestNode.config(data, Map.of("milena.http", "127.0.0.1:0"));
    List<Feature> features = new ArrayList<>(Features.ALL);
    features.add(_ -> new FailingService());
    // The threads that all nodes of a JVM share are started here, outside the observed groups.
    Node.start(config, features).stop();

    int step = 0;
    for (Throwable failure; (failure = startAndStop(config, features, step)) != null; step++) {
      assertThat(failure).as("step %d", step).isInstanceOf(NoClassDefFoundError.class);
    }
    assertThat(step).as("the number of steps").isGreaterThan(15);
  }

  /** Returns the failure, or null if the startup has fewer steps. */
  private Throwable startAndStop(NodeConfig config, List<Feature> features, int failingStep)
      throws Exception {
    stepsLeft.set(failingStep);
    ThreadGroup group = new ThreadGroup("failed-startup");
    FutureTask<Throwable> attempt =
        new FutureTask<>(() -> catchThrowable(() -> Node.start(config, features).stop()));
    Thread starter = new Thread(group, attempt);
    TurboFilter filter = failingWhenAComponentHasStarted(starter);
    LoggerContext logging = (LoggerContext) LoggerFactory.getILoggerFactory();
    logging.addTurboFilter(filter);
    try {
      starter.start();
      starter.join();
    } finally {
      logging.getTurboFilterList().remove(filter);
    }
    assertThat(openServices).hasValue(0);
    try {
      Await.until(() -> threadsOf(group).isEmpty(), "all threads have ended");
    } catch (AssertionError timeout) {
      throw new AssertionError("step " + failingStep + " left " + threadsOf(group), timeout);
    }
    return attempt.get();
  }

  private static List<String> threadsOf(ThreadGroup group) {
    Thread[] threads = new Thread[1_000];
    int count = group.enumerate(threads);
    return Arrays.stream(threads, 0, count).map(Thread::getName).toList();
  }

  private TurboFilter failingWhenAComponentHasStarted(Thread starter) {
    return new TurboFilter() {
      @Override
      public FilterReply decide(
          Marker marker, Logger logger, Level level, String format, Object[] values, Throwable t) {
        if (Thread.currentThread() == starter
            && logger.getName().equals(ShutdownStack.class.getName())) {
          step();
        }
        return FilterReply.NEUTRAL;
      }
    };
  }

  private void step() {
    if (stepsLeft.getAndDecrement() == 0) {
      throw new NoClassDefFoundError("injected");
    }
  }

  private final class FailingService implements Feature.Service {

    FailingService() {
      openServices.incrementAndGet();
    }

    @Override
    public List<ApiHandler> kafkaApis() {
      step();
      return List.of();
    }

    @Override
    public void onLogsRecovered() {
      step();
    }

    @Override
    public void onReady() {
      step();
    }

    @Override
    public void close() {
      openServices.decrementAndGet();
    }
  }
}
