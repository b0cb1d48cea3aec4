package io.milena.metadata.image;

import java.util.Map;

/** The value of a node's {@code process.roles}. */
public enum NodeRole {
  /** The node holds replicas, serves clients and can vote. This is the default. */
  COMBINED(0),
  /**
   * The node holds replicas and serves clients. It leaves voting to controller-only nodes, if any.
   */
  BROKER(1),
  /** The node only takes part in the metadata quorum. */
  CONTROLLER(2);

  /** The name of the setting. */
  public static final String CONFIG = "process.roles";

  private final int code;

  NodeRole(int code) {
    this.code = code;
  }

  /** Returns the number that represents the role in the metadata log. */
  int code() {
    return code;
  }

  /** Returns the role that a node's static settings specify. */
  public static NodeRole of(Map<String, String> settings) {
    String roles = settings.getOrDefault(CONFIG, "");
    if (roles.contains("broker") == roles.contains("controller")) {
      return COMBINED;
    }
    return roles.contains("broker") ? BROKER : CONTROLLER;
  }
}
