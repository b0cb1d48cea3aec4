package io.milena.cli.acls;

import picocli.CommandLine.Command;

/** The parent of the {@code acls} subcommands. */
@Command(
    name = "acls",
    mixinStandardHelpOptions = true,
    description = "Manage ACLs and explain authorization decisions.",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {ListCommand.class, AddCommand.class, RemoveCommand.class, ExplainCommand.class},
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena acls add --user ana --operation Read --topic orders --group billing",
      "  bin/milena acls explain --user ana --operation Write --topic orders",
      "  bin/milena acls list"
    })
public final class AclsCommand {}
