/**
 * {@code milena connect}. The commands about pipelines talk to the cluster alone, by {@link
 * io.milena.pipeline.message}; those about this machine's worker are in {@code local}.
 */
@NullMarked
package io.milena.cli.connect;

import org.jspecify.annotations.NullMarked;
