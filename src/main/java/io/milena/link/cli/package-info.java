/** The {@code link} commands, which parse options and format the responses of the nodes. */
@NullMarked
package io.milena.link.cli;

import org.jspecify.annotations.NullMarked;
