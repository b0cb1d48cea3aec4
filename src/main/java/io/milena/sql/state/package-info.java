/**
 * The operations with state that Flink SQL cannot express: windows that emit every update, and
 * joins that do not wait for a match. They are deterministic, and do not depend on Flink.
 */
@NullMarked
package io.milena.sql.state;

import org.jspecify.annotations.NullMarked;
