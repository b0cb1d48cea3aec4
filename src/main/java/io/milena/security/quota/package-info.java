/**
 * Resolves client quotas and tracks their usage. The network layer checks them before it sends a
 * response.
 */
@NullMarked
package io.milena.security.quota;

import org.jspecify.annotations.NullMarked;
