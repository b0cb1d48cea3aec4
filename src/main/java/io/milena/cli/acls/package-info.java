/** {@code milena acls}: manages ACLs and explains authorization decisions. */
@NullMarked
package io.milena.cli.acls;

import org.jspecify.annotations.NullMarked;
