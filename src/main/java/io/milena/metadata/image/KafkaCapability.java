package io.milena.metadata.image;

/** What Kafka disables below a level of {@code metadata.version}, and a node therefore does too. */
public enum KafkaCapability {
  /** SCRAM credentials can be changed (3.5-IV2). */
  SCRAM(11, "SCRAM"),
  /** Delegation tokens can be created (3.6-IV2). */
  DELEGATION_TOKENS(14, "delegation tokens"),
  /** Clients can use {@code bootstrap.controllers} (3.7-IV0). */
  CONTROLLER_CLIENTS(15, "direct requests to controllers"),
  /** Log directories can be cordoned (4.3-IV0). */
  CORDONING(30, "cordoned log directories");

  private final int firstLevel;
  private final String description;

  KafkaCapability(int firstLevel, String description) {
    this.firstLevel = firstLevel;
    this.description = description;
  }

  public boolean isEnabled(MetadataImage image) {
    Short level = image.features().get(ClusterFeatures.METADATA_VERSION);
    return level == null || isEnabledAt(level);
  }

  public boolean isEnabledAt(short level) {
    return level >= firstLevel;
  }

  public String description() {
    return description;
  }

  /** Returns the error message for a request that needs this capability while it is disabled. */
  public String rejectionReason() {
    return "The current metadata.version does not support " + description;
  }
}
