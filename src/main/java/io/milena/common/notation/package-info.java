/**
 * The text formats for records and log positions that the CLI and the HTTP API share. Input is
 * either accepted unchanged or rejected with an {@link io.milena.common.notation.InputException}
 * that gives the reason.
 */
@NullMarked
package io.milena.common.notation;

import org.jspecify.annotations.NullMarked;
