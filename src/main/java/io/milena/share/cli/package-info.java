/** The subcommands of {@code milena groups} that apply only to share groups. */
@NullMarked
package io.milena.share.cli;

import org.jspecify.annotations.NullMarked;
