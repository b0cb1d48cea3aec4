package io.milena.broker.monitor.jmx;

import java.util.function.LongSupplier;

/**
 * Receives the MBeans that a feature has at present. A bean keeps its first supplier for as long as
 * it is listed.
 */
public interface FeatureBeans {
  /** Adds a bean with the attribute {@code Value}. */
  void gauge(String name, LongSupplier value);

  /** Adds a bean with a count that never decreases, and its rates per second. */
  void meter(String name, LongSupplier count);
}
