/** The {@code milena sql} commands: the shell, and the management of the local SQL server. */
@NullMarked
package io.milena.sql.cli;

import org.jspecify.annotations.NullMarked;
