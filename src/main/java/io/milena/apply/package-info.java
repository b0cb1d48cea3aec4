/**
 * The commands {@code apply} and {@code export}, with the readers and writers of files and of the
 * cluster. See docs/operations/apply.md.
 */
@NullMarked
package io.milena.apply;

import org.jspecify.annotations.NullMarked;
