/** {@code produce} and {@code consume}: records as lines. */
@NullMarked
package io.milena.cli.records;

import org.jspecify.annotations.NullMarked;
