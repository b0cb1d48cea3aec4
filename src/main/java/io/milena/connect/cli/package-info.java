/**
 * {@code milena connect}. The pipeline commands communicate only through the cluster, using {@link
 * io.milena.connect.pipeline.message}. The commands for the local worker are in {@code local}.
 */
@NullMarked
package io.milena.connect.cli;

import org.jspecify.annotations.NullMarked;
