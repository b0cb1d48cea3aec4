/** Offline verification and repair of logs, as used by {@code milena log}. */
@NullMarked
package io.milena.storage.check;

import org.jspecify.annotations.NullMarked;
