package io.milena.faults;

import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.milena.SmallDisk;
import io.milena.faults.FaultCluster.Disks;
import io.milena.faults.FaultCluster.Kind;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Consumer;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.opentest4j.TestAbortedException;

/**
 * Provides a cluster for the tests of a class. Each test reuses the cluster of the previous test,
 * or gets a new one if that test failed.
 */
final class FaultExtension implements BeforeEachCallback, AfterEachCallback, AfterAllCallback {

  /** The tag of cases that only {@code mvn verify -Pfaults} runs. */
  static final String WHOLE_LIST = "whole-list";

  /**
   * The system property that makes all clusters secured or unsecured. If unset, each class decides.
   */
  static final String SECURE = "milena.faults.secure";

  private final Kind kind;
  private Path directory;
  private FaultCluster cluster;
  private int clusters;
  private Duration roundTrip = Duration.ZERO;
  private Consumer<NodeProcess> preparation = _ -> {};

  FaultExtension(int size, Disks disks) {
    this(size, disks, false);
  }

  /**
   * @param http whether nodes have an HTTP port
   */
  FaultExtension(int size, Disks disks, boolean http) {
    this(new Kind(size, size, disks, http, Boolean.getBoolean(SECURE), NodeProcess.HEAP_MEGABYTES));
  }

  private FaultExtension(Kind kind) {
    this.kind = kind;
  }

  /**
   * Returns an extension with a secured cluster, unless {@code -Dmilena.faults.secure=false} is
   * set.
   */
  static FaultExtension secured(int size, Disks disks) {
    return secured(size, size, disks);
  }

  /** Like {@link #secured(int, Disks)}, for a cluster that can grow to {@code sizeMax} nodes. */
  static FaultExtension secured(int size, int sizeMax, Disks disks) {
    return new FaultExtension(
        new Kind(
            size,
            sizeMax,
            disks,
            false,
            Boolean.parseBoolean(System.getProperty(SECURE, "true")),
            NodeProcess.HEAP_MEGABYTES));
  }

  /** Returns an extension whose nodes can lose power, and have the default settings. */
  static FaultExtension withDefaults(int size) {
    return new FaultExtension(
        new Kind(size, size, Disks.LOOP, false, false, NodeProcess.HEAP_MEGABYTES, true));
  }

  /** Returns an extension whose nodes have a larger heap. */
  static FaultExtension large(int size, int heapMegabytes) {
    return new FaultExtension(
        new Kind(size, size, Disks.REAL, false, Boolean.getBoolean(SECURE), heapMegabytes));
  }

  /** Returns an extension whose network has a spare machine, to which a node can move. */
  static FaultExtension withSpareMachine(int size) {
    return new FaultExtension(
        new Kind(
            size,
            size + 1,
            Disks.REAL,
            false,
            Boolean.getBoolean(SECURE),
            NodeProcess.HEAP_MEGABYTES));
  }

  /** Applies an action to each node before its first start. */
  FaultExtension preparing(Consumer<NodeProcess> action) {
    preparation = action;
    return this;
  }

  /** Delays the packets between the nodes. The tests are skipped where that is not possible. */
  FaultExtension withRoundTrip(Duration time) {
    roundTrip = time;
    return this;
  }

  FaultCluster cluster() {
    return cluster;
  }

  /** Skips the test if network partitions are not supported. */
  void assumeCuts() {
    String reason = cluster.network().whyNoCuts();
    assumeTrue(reason.isEmpty(), reason);
  }

  /** Skips the case where loop devices cannot be mounted. */
  void assumePowerCuts() {
    assumeTrue(cluster.whyNoPowerCuts().isEmpty(), cluster.whyNoPowerCuts());
  }

  /** Returns the small disk of a node, or skips the test if it has none. */
  SmallDisk assumeSmallDisk(int node) {
    return cluster
        .disk(node)
        .orElseGet(() -> abort("skipped: mounting a file system is not allowed here"));
  }

  @Override
  public void beforeEach(ExtensionContext context) throws Exception {
    if (cluster != null) {
      return;
    }
    directory = Files.createTempDirectory("milena-faults");
    String name = context.getRequiredTestClass().getSimpleName() + "-" + ++clusters;
    cluster =
        FaultCluster.start(
            directory, FaultReport.DIRECTORY.resolve(name), network(), kind, preparation);
  }

  private ClusterNetwork network() {
    try {
      return roundTrip.isZero()
          ? NamespaceNetwork.create(kind.machines())
          : new ZoneNetwork(kind.machines(), roundTrip);
    } catch (IOException failure) {
      assumeTrue(roundTrip.isZero(), "A delay requires root, gcc and iproute2: " + failure);
      return new LoopbackNetwork(
          "Network partitions require network namespaces (see docs/internals/faults.md): "
              + failure.getMessage());
    }
  }

  @Override
  public void afterEach(ExtensionContext context) throws Exception {
    boolean failed =
        context
            .getExecutionException()
            .filter(failure -> !(failure instanceof TestAbortedException))
            .isPresent();
    if (failed) {
      closeCluster();
    }
  }

  @Override
  public void afterAll(ExtensionContext context) throws Exception {
    closeCluster();
  }

  private void closeCluster() throws Exception {
    if (cluster != null) {
      cluster.close();
      cluster = null;
      Utils.delete(directory.toFile());
    }
  }
}
