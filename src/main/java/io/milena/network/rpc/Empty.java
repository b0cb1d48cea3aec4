package io.milena.network.rpc;

/** A request or response that has no fields. */
public record Empty() {
  public static final Empty BODY = new Empty();
}
