/** Assembles the parts of share groups, and adds them to a node and to the command line. */
@NullMarked
package io.milena.share.service;

import org.jspecify.annotations.NullMarked;
