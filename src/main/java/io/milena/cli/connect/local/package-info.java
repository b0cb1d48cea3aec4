/** The commands of {@code milena connect} about this machine: its plugins and its worker. */
@NullMarked
package io.milena.cli.connect.local;

import org.jspecify.annotations.NullMarked;
