/** {@code milena users}: manages SCRAM users and their passwords. */
@NullMarked
package io.milena.cli.users;

import org.jspecify.annotations.NullMarked;
