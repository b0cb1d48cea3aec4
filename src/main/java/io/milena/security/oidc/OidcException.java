package io.milena.security.oidc;

/** A failed step of a login. Its message names the cause and the remedy, and has no secret. */
public final class OidcException extends RuntimeException {

  private static final long serialVersionUID = 1;

  private final boolean isOutage;

  private OidcException(String message, boolean isOutage) {
    super(message, null, false, false);
    this.isOutage = isOutage;
  }

  /** Returns the failure of a login that is invalid, or that the provider has rejected. */
  public static OidcException rejected(String message) {
    return new OidcException(message, false);
  }

  static OidcException outage(String message) {
    return new OidcException(message, true);
  }

  /** Returns whether the provider is unusable, so that the credential may still be valid. */
  public boolean isOutage() {
    return isOutage;
  }
}
