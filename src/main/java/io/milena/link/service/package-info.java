/** Adds cluster links to a node and to the command line. */
@NullMarked
package io.milena.link.service;

import org.jspecify.annotations.NullMarked;
