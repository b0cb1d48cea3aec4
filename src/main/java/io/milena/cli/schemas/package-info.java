/** Schema-based serialization of keys and values for {@code produce} and {@code consume}. */
@NullMarked
package io.milena.cli.schemas;

import org.jspecify.annotations.NullMarked;
