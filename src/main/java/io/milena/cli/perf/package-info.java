/** The perf command, which generates a write load and measures it. */
@NullMarked
package io.milena.cli.perf;

import org.jspecify.annotations.NullMarked;
