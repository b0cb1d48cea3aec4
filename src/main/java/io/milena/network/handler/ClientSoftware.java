package io.milena.network.handler;

/** The name and version of a client library (KIP-511). Long values are truncated. */
public record ClientSoftware(String name, String version) {

  private static final int LENGTH_MAX = 100;

  /** The software of a client that has not named it. */
  public static final ClientSoftware UNKNOWN = new ClientSoftware("unknown", "unknown");

  public ClientSoftware {
    name = name.substring(0, Math.min(name.length(), LENGTH_MAX));
    version = version.substring(0, Math.min(version.length(), LENGTH_MAX));
  }
}
