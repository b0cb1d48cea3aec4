/** The pure comparison of a declared cluster with the actual one. */
@NullMarked
package io.milena.apply.plan;

import org.jspecify.annotations.NullMarked;
