package io.milena.faults;

import io.milena.testing.process.NodeProcess.Location;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;

/** Runs all nodes on the loopback interface, which does not support network partitions. */
final class LoopbackNetwork implements ClusterNetwork {

  private final Map<Integer, Location> locations = new HashMap<>();
  private final String whyNoCuts;

  LoopbackNetwork(String whyNoCuts) {
    this.whyNoCuts = whyNoCuts;
  }

  @Override
  public Location locate(int node) throws IOException {
    Location location = locations.get(node);
    if (location == null) {
      location = Location.onLoopback();
      locations.put(node, location);
    }
    return location;
  }

  @Override
  public String whyNoCuts() {
    return whyNoCuts;
  }

  @Override
  public void cut(int from, int to) {
    throw new UnsupportedOperationException(whyNoCuts);
  }

  @Override
  public void heal() {
    // There are no network partitions to remove.
  }

  @Override
  public void close() {
    // There are no resources to release.
  }
}
