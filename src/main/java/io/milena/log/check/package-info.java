/** Offline verification and repair of logs, as used by {@code milena log}. */
@NullMarked
package io.milena.log.check;

import org.jspecify.annotations.NullMarked;
