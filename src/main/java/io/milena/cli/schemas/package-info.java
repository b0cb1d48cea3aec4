/** Keys and values by their schemas, for {@code produce} and {@code consume}. */
@NullMarked
package io.milena.cli.schemas;

import org.jspecify.annotations.NullMarked;
