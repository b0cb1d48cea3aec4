/**
 * The handlers of the share group APIs that the group coordinator serves, and the runner of the
 * tasks with which it changes share state.
 */
@NullMarked
package io.milena.share.group.api;

import org.jspecify.annotations.NullMarked;
