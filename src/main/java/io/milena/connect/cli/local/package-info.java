/** The {@code milena connect} commands that manage the local plugins and the local worker. */
@NullMarked
package io.milena.connect.cli.local;

import org.jspecify.annotations.NullMarked;
