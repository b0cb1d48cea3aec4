/** The addresses, security and limits with which a node configures its listeners. */
@NullMarked
package io.milena.network.settings;

import org.jspecify.annotations.NullMarked;
