package io.milena.connect.worker;

import static java.util.Objects.requireNonNullElse;

import io.milena.connect.copy.RuntimeField;
import io.milena.connect.pipeline.AppliedSettings;
import io.milena.connect.pipeline.ExactCopy;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.runtime.AbstractStatus;
import org.apache.kafka.connect.runtime.Herder;
import org.apache.kafka.connect.runtime.TargetState;
import org.apache.kafka.connect.runtime.TaskStatus;
import org.apache.kafka.connect.runtime.rest.entities.ConnectorInfo;
import org.apache.kafka.connect.storage.ConfigBackingStore;
import org.apache.kafka.connect.storage.StatusBackingStore;

/** Changes connectors in the steps that Connect requires. */
final class Connectors {

  private static final Duration STOP_WAIT = Duration.ofSeconds(20);
  private static final Duration STOP_PAUSE = Duration.ofMillis(50);

  private final Herder herder;
  private final LocalRestClient rest;

  /** Work on a connector that has no tasks. */
  interface Work {
    void run() throws InterruptedException;
  }

  Connectors(Herder herder, LocalRestClient rest) {
    this.herder = herder;
    this.rest = rest;
  }

  /** Returns a connector's settings; empty if the connector does not exist. */
  Map<String, String> running(String name) {
    ConnectorInfo connector = herder.connectorInfo(name);
    return connector == null ? Map.of() : connector.config();
  }

  /**
   * Creates or changes a connector. No record is processed with the old settings after this method
   * returns. Connect alone would keep the tasks of a paused connector until after it is resumed.
   */
  void configure(String name, Map<String, String> settings) throws InterruptedException {
    Work put = () -> rest.call("PUT", name, "/config", settings);
    if (running(name).isEmpty()) {
      put.run();
    } else {
      whileStopped(name, put);
    }
  }

  /** Deletes a connector's offsets, so that it copies everything again. */
  void reset(String name) throws InterruptedException {
    whileStopped(
        name,
        () -> {
          rest.call("DELETE", name, "/offsets", null);
          Map<String, String> settings = new HashMap<>(running(name));
          if (settings
              .keySet()
              .removeAll(Set.of(AppliedSettings.UNCOPIED_TABLES, ExactCopy.REQUESTS))) {
            rest.call("PUT", name, "/config", settings);
          }
        });
  }

  /** Stops a connector, does the work, and restores the connector's state if it still exists. */
  void whileStopped(String name, Work work) throws InterruptedException {
    StatusBackingStore statuses = herder.statusBackingStore();
    TargetState before = targetState(name);
    rest.call("PUT", name, "/stop", null);
    try {
      long deadlineNanos = System.nanoTime() + STOP_WAIT.toNanos();
      // The status of a task on a dead worker never changes.
      while (statuses.getAll(name).stream().anyMatch(Connectors::isActive)
          && System.nanoTime() - deadlineNanos < 0) {
        Thread.sleep(STOP_PAUSE);
      }
      work.run();
    } finally {
      if (!running(name).isEmpty()) {
        switch (before) {
          case STOPPED -> {}
          case PAUSED -> herder.pauseConnector(name);
          case STARTED -> herder.resumeConnector(name);
        }
      }
    }
  }

  /** A connector's status would still show the state before a recent change. */
  private TargetState targetState(String name) {
    ConfigBackingStore store = RuntimeField.CONFIG_STORE.of(herder);
    try {
      store.refresh(STOP_WAIT.toSeconds(), TimeUnit.SECONDS);
    } catch (TimeoutException failure) {
      throw new ConnectException("cannot read the state of " + name, failure);
    }
    return requireNonNullElse(store.snapshot().targetState(name), TargetState.STARTED);
  }

  private static boolean isActive(TaskStatus task) {
    return task.state() == AbstractStatus.State.RUNNING
        || task.state() == AbstractStatus.State.PAUSED;
  }
}
