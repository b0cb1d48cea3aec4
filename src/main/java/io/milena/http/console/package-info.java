/**
 * The web console: its files, which are those of {@code src/main/console}, and who looks at it. Its
 * pages use the same resources as everybody else.
 */
@NullMarked
package io.milena.http.console;

import org.jspecify.annotations.NullMarked;
