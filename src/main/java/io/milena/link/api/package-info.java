/**
 * The requests and responses between the command line and the nodes. No response contains
 * credentials.
 */
@NullMarked
package io.milena.link.api;

import org.jspecify.annotations.NullMarked;
