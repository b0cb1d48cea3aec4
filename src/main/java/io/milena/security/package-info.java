/**
 * Authorization rules, credentials, certificates and security plugins, independent of network
 * connections.
 */
@NullMarked
package io.milena.security;

import org.jspecify.annotations.NullMarked;
