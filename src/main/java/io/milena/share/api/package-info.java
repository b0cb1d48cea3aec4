/**
 * The requests with which share consumers acquire and acknowledge records (KIP-932), their share
 * sessions, and the writer of dead letters (KIP-1191).
 */
@NullMarked
package io.milena.share.api;

import org.jspecify.annotations.NullMarked;
