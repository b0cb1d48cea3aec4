/**
 * Handlers for the security and quota APIs: ACLs, SCRAM users, client quotas and delegation tokens.
 * Changes are submitted to the metadata quorum, and queries read the local metadata image.
 */
@NullMarked
package io.milena.broker.security;

import org.jspecify.annotations.NullMarked;
