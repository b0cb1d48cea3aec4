/**
 * The security metadata and its serialization: ACLs, SCRAM credentials, client quotas and
 * delegation tokens.
 */
@NullMarked
package io.milena.metadata.image.security;

import org.jspecify.annotations.NullMarked;
