package io.milena.common.protocol;

/** The client IDs that nodes recognize. Any client can send them, so they grant no permission. */
public final class ClientIds {
  /** The default ID of the clients of {@code bin/milena}. */
  public static final String CLI = "milena-cli";

  private ClientIds() {}
}
