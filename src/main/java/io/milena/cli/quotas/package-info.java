/** {@code milena quotas}: manages client quotas. */
@NullMarked
package io.milena.cli.quotas;

import org.jspecify.annotations.NullMarked;
