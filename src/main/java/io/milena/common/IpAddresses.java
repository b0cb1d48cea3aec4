package io.milena.common;

import java.net.InetAddress;

/** Utilities for IP address literals. */
public final class IpAddresses {

  private IpAddresses() {}

  /**
   * Returns whether a text is an IP address literal, as opposed to a host name that requires a
   * lookup.
   */
  public static boolean isValid(String text) {
    try {
      var _ = InetAddress.ofLiteral(text);
      return true;
    } catch (IllegalArgumentException noAddress) {
      return false;
    }
  }
}
