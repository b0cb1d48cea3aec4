package io.milena.faults;

import io.milena.NodeProcess.Location;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;

/** Runs all nodes on the loopback interface, which does not support network partitions. */
final class LoopbackNetwork implements ClusterNetwork {

  private final Map<Integer, Location> places = new HashMap<>();
  private final String whyNoCuts;

  LoopbackNetwork(String whyNoCuts) {
    this.whyNoCuts = whyNoCuts;
  }

  @Override
  public Location place(int node) throws IOException {
    Location place = places.get(node);
    if (place == null) {
      place = Location.onLoopback();
      places.put(node, place);
    }
    return place;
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
