/** {@code milena certs}: the certificates of secured nodes on this machine. */
@NullMarked
package io.milena.node.certificates.cli;

import org.jspecify.annotations.NullMarked;
