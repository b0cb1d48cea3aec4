/**
 * What nodes tell each other for people who watch the cluster: their figures, and how far groups
 * are behind.
 */
@NullMarked
package io.milena.wire.report;

import org.jspecify.annotations.NullMarked;
