/** The {@code milena sql} commands: the shell, and the management of the local SQL server. */
@NullMarked
package io.milena.cli.sql;

import org.jspecify.annotations.NullMarked;
