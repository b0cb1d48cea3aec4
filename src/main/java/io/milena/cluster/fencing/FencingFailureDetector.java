package io.milena.cluster.fencing;

import akka.actor.Address;
import akka.event.EventStream;
import akka.remote.FailureDetector;
import akka.remote.FailureDetectorRegistry;
import akka.remote.PhiAccrualFailureDetector;
import com.typesafe.config.Config;

/**
 * Extends Akka's failure detector so that a fenced member is unreachable immediately. Akka would
 * otherwise wait for a downed member to acknowledge its removal, or to miss heartbeats for about
 * two seconds.
 *
 * <p>Akka creates one instance for each monitored member ({@code
 * akka.cluster.failure-detector.implementation-class}).
 */
public final class FencingFailureDetector implements FailureDetector {

  /**
   * Bound during a heartbeat call that actually signals fencing. Only Akka holds the detector
   * instances, so there is no direct way to call them.
   */
  private static final ScopedValue<Boolean> FENCED = ScopedValue.newInstance();

  private final PhiAccrualFailureDetector heartbeats;
  private volatile boolean fenced;

  /** Called by Akka through reflection. */
  public FencingFailureDetector(Config config, EventStream events) {
    heartbeats = new PhiAccrualFailureDetector(config, events);
  }

  /** Marks the member at an address as unreachable until a new member joins from that address. */
  static void fence(FailureDetectorRegistry<Address> detectors, Address member) {
    ScopedValue.where(FENCED, true).run(() -> detectors.heartbeat(member));
  }

  @Override
  public void heartbeat() {
    if (FENCED.isBound()) {
      fenced = true;
    } else {
      heartbeats.heartbeat();
    }
  }

  @Override
  public boolean isAvailable() {
    return !fenced && heartbeats.isAvailable();
  }

  @Override
  public boolean isMonitoring() {
    return fenced || heartbeats.isMonitoring();
  }
}
