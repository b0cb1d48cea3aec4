package io.milena.cli.transactions;

import picocli.CommandLine.Command;

/** The parent of the {@code transactions} subcommands. */
@Command(
    name = "transactions",
    mixinStandardHelpOptions = true,
    description = "List and describe transactions, and find and abort hanging ones.",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {
      ListCommand.class,
      DescribeCommand.class,
      FindHangingCommand.class,
      AbortCommand.class
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena transactions list",
      "  bin/milena transactions describe payments-1",
      "  bin/milena transactions find-hanging",
      "  bin/milena transactions abort orders 3 --producer 4711"
    })
public final class TransactionsCommand {}
