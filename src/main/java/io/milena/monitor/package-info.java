/**
 * What goes on in a cluster, for people: what each node counts and reports, what the reports come
 * to together, and why something does not advance. No IO, and no clock but the seam.
 */
@NullMarked
package io.milena.monitor;

import org.jspecify.annotations.NullMarked;
