package io.milena.connect.worker;

import io.milena.connect.pipeline.AppliedSettings;
import io.milena.connect.pipeline.ExactCopy;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.connect.runtime.AbstractStatus;
import org.apache.kafka.connect.runtime.ConnectorStatus;
import org.apache.kafka.connect.runtime.Herder;
import org.apache.kafka.connect.runtime.TaskStatus;
import org.apache.kafka.connect.runtime.rest.entities.ConnectorInfo;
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
    ConnectorStatus before = statuses.get(name);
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
        switch (before == null ? AbstractStatus.State.RUNNING : before.state()) {
          case STOPPED -> {}
          case PAUSED -> herder.pauseConnector(name);
          default -> herder.resumeConnector(name);
        }
      }
    }
  }

  private static boolean isActive(TaskStatus task) {
    return task.state() == AbstractStatus.State.RUNNING
        || task.state() == AbstractStatus.State.PAUSED;
  }
}
