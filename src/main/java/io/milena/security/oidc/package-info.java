/**
 * The client of an OpenID Connect provider, and the users and groups in its tokens. Only {@link
 * io.milena.security.oidc.OidcProvider} and {@link io.milena.security.oidc.Seal} use Nimbus, so a
 * node without a provider does not load it.
 */
@NullMarked
package io.milena.security.oidc;

import org.jspecify.annotations.NullMarked;
