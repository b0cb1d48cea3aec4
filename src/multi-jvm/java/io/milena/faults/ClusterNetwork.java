package io.milena.faults;

import io.milena.testing.process.NodeProcess.Location;
import java.io.IOException;

/** The network that connects the nodes of a test cluster and its clients. */
interface ClusterNetwork extends AutoCloseable {

  /** Stands for the clients in place of a node number. Node numbers start at 1. */
  int CLIENTS = 0;

  /** Returns the location of a node, which is the same on every call. */
  Location locate(int node) throws IOException;

  /** Returns why network partitions are not supported, or an empty string if they are. */
  String whyNoCuts();

  /** Silently drops all further packets in one direction. */
  void cut(int from, int to) throws IOException;

  /** Removes all network partitions. */
  void heal() throws IOException;

  @Override
  void close() throws IOException;

  /** Silently drops all further packets in both directions. */
  default void cutBothWays(int one, int other) throws IOException {
    cut(one, other);
    cut(other, one);
  }
}
