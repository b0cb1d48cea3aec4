package io.milena.cli.users;

import picocli.CommandLine.Command;

/** The parent of the {@code users} subcommands. */
@Command(
    name = "users",
    mixinStandardHelpOptions = true,
    description = "List, create and delete users, and change their passwords (SCRAM).",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {
      ListCommand.class,
      CreateCommand.class,
      PasswordCommand.class,
      DeleteCommand.class,
      WhoamiCommand.class
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena users create ana                  # prompts for the password",
      "  bin/milena users password ana < password.txt",
      "  bin/milena users delete ana"
    })
public final class UsersCommand {}
