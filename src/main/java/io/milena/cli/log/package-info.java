/** The commands that check and repair the logs of a stopped node. */
@NullMarked
package io.milena.cli.log;

import org.jspecify.annotations.NullMarked;
