/**
 * The commands and replies of the metadata quorum, and the service through which a node's
 * components submit commands.
 */
@NullMarked
package io.milena.metadata.command;

import org.jspecify.annotations.NullMarked;
