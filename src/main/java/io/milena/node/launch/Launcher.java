package io.milena.node.launch;

import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.cli.Progress;
import io.milena.common.ProcessLocale;
import io.milena.node.settings.StartOption;
import io.milena.node.settings.StartupException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The entry point of {@code milena start}. The arguments are the options of that command. */
public final class Launcher {

  private Launcher() {}

  /** Starts one node or a local cluster, and exits with one of the {@link ExitCode} values. */
  public static void main(String[] arguments) throws InterruptedException {
    ProcessLocale.useEnglish();
    try {
      StartArguments start = StartArguments.parse(List.of(arguments));
      JavaCommands commands = JavaCommands.fromEnvironment();
      if (start.values().containsKey(StartOption.RESTORE)) {
        RestorePreview.print(start, commands.installation());
      }
      if (start.values().containsKey(StartOption.DRY_RUN)) {
        return;
      }
      if (start.nodes() > 0) {
        new LocalCluster(start, commands).start();
      } else {
        SingleNode.start(start, commands);
      }
    } catch (CliException e) {
      exit(e.exitCode(), e.getMessage());
    } catch (StartupException e) {
      exit(e.exitCode(), e.getMessage());
    } catch (IOException | UncheckedIOException e) {
      exit(ExitCode.FAILURE, "cannot start: " + e);
    }
  }

  private static void exit(int exitCode, @Nullable String message) {
    Progress.report(String.valueOf(message));
    System.exit(exitCode);
  }
}
