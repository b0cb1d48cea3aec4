package io.milena.testing;

import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.LocalTime;

/**
 * A node of a {@link MilenaCluster}. It is a separate process, and keeps its ID, its ports and its
 * data when it restarts. This class is thread-safe.
 *
 * <p>A cluster is available while a majority of its nodes is running: a cluster of three nodes
 * tolerates the loss of one.
 */
public final class MilenaNode {
  private final RunningCluster cluster;
  private final int id;
  private final NodeProcess process;
  private final String httpUrl;
  private volatile boolean isPaused;

  MilenaNode(RunningCluster cluster, int id, NodeProcess process, String httpUrl) {
    this.cluster = cluster;
    this.id = id;
    this.process = process;
    this.httpUrl = httpUrl;
  }

  /** Returns the node's {@code node.id}, which Kafka clients call the broker ID. It starts at 1. */
  public int id() {
    return id;
  }

  /** Returns the {@code HOST:PORT} of the node's Kafka listener. */
  public String address() {
    return process.bootstrap();
  }

  /** Returns the base URL of the node's HTTP API, schema registry and console. */
  public String httpUrl() {
    return httpUrl;
  }

  /** Returns the node's data directory, which is deleted when the cluster is closed. */
  public Path dataDirectory() {
    return process.data();
  }

  /** Returns everything that the node has logged, including before its restarts. */
  public String log() {
    return Unchecked.get(process::output);
  }

  /** Returns whether the node's process exists, even if it is paused. */
  public boolean isRunning() {
    return process.isRunning();
  }

  /** Returns whether the node has been paused, and has been neither resumed nor stopped since. */
  public boolean isPaused() {
    return isPaused && isRunning();
  }

  /**
   * Crashes the node with SIGKILL, and waits until its process has exited. Its connections are
   * reset, and the other nodes elect new leaders for its partitions.
   *
   * @throws IllegalStateException if the node is not running
   */
  public void kill() {
    cluster.disrupt(() -> {
      require(isRunning(), "kill", "it is not running");
      note("kills");
      process.kill();
    });
  }

  /**
   * Shuts the node down with SIGTERM, as in a rolling restart, and waits until its process has
   * exited. The node first hands its partitions over to other nodes. A paused node is resumed for
   * that.
   *
   * @throws IllegalStateException if the node is not running
   */
  public void stop() {
    cluster.disrupt(() -> {
      require(isRunning(), "stop", "it is not running");
      if (isPaused) {
        process.resume();
        isPaused = false;
      }
      note("stops");
      try {
        process.terminate();
      } finally {
        process.kill(); // After an interrupt, the node must not exit during a later test.
      }
    });
  }

  /**
   * Freezes the node with SIGSTOP, like a long garbage collection or an unreachable machine. Its
   * connections stay open, so clients notice only when their requests time out. The other nodes
   * elect new leaders after about four seconds.
   *
   * @throws IllegalStateException if the node is not running, or is already paused
   */
  public void pause() {
    cluster.disrupt(() -> {
      require(isActive(), "pause", isRunning() ? "it is already paused" : "it is not running");
      note("pauses");
      process.pause();
      isPaused = true;
    });
  }

  /**
   * Continues a paused node with SIGCONT, and waits like {@link #start}.
   *
   * @throws IllegalStateException if the node is not paused, or does not recover
   */
  public void resume() {
    cluster.recover(() -> {
      require(isPaused(), "resume", "it is not paused");
      activate();
    });
  }

  /**
   * Restarts a node that was killed or stopped, and waits until its replicas are in sync again.
   * While the cluster still lacks a majority, no node can recover, so this method returns without
   * waiting. The call that restores the majority waits for all running nodes.
   *
   * @throws IllegalStateException if the node is running, or does not recover
   */
  public void start() {
    cluster.recover(() -> {
      require(!isRunning(), "start", isPaused ? "it is paused, so resume it" : "it is running");
      activate();
    });
  }

  /** Returns the node's ID and address, for messages. */
  @Override
  public String toString() {
    return "node " + id + " (" + address() + ")";
  }

  /** Resumes or launches the process if necessary, without waiting. */
  void activate() throws IOException {
    if (!isRunning()) {
      note("starts");
      process.launch();
    } else if (isPaused) {
      note("resumes");
      process.resume();
    }
    isPaused = false;
  }

  /** Returns whether the node can respond to requests. */
  boolean isActive() {
    return isRunning() && !isPaused;
  }

  NodeProcess process() {
    return process;
  }

  private void note(String verb) throws IOException {
    process.note("=== %s The test %s node %s".formatted(LocalTime.now(), verb, id));
  }

  private void require(boolean condition, String operation, String reason) {
    if (!condition) {
      throw new IllegalStateException("cannot " + operation + " " + this + ": " + reason);
    }
  }
}
