package io.milena.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.transaction.LongTransaction;
import io.milena.node.HangingTransaction;
import io.milena.node.TestNode;
import io.milena.node.cli.Main;
import java.io.StringWriter;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code milena transactions} against a node with an open transaction, and one that hangs. */
@Timeout(120)
class TransactionsCommandTest {

  @TempDir Path data;

  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  @Test
  void transactionsAreShownAndOnlyThoseThatHangAreAborted() throws Exception {
    try (TestNode node = TestNode.start(data, HangingTransaction.SETTINGS)) {
      assertThat(run(node, "transactions list")).isEqualTo(ExitCode.OK);
      assertThat(err.toString()).contains("no transactional ids");
      long beganMs = System.currentTimeMillis();
      HangingTransaction.begin(node);
      assertThat(run(node, "transactions list")).isEqualTo(ExitCode.OK);
      assertThat(out.toString()).containsPattern("pay +0 +Ongoing +till +127.0.0.1");
      assertThat(run(node, "transactions describe pay unknown")).isEqualTo(ExitCode.NOT_FOUND);
      assertThat(out.toString())
          .contains("pay: Ongoing since 2", "in epoch 0, client 'till' at 127.0.0.1", "t-0");
      assertThat(err.toString()).contains("'unknown': it does not exist");
      assertThat(run(node, "cluster")).isEqualTo(ExitCode.OK);
      // On a busy machine, the transaction may really be long by now.
      if (System.currentTimeMillis() - beganMs < LongTransaction.OPEN_MS_MIN) {
        assertThat(out.toString())
            .as("a transaction that has just begun")
            .doesNotContain("wait in");
      }
      assertThat(run(node, "transactions find-hanging")).isEqualTo(ExitCode.OK);
      assertThat(err.toString()).contains("no hanging transactions; 1 are open");
      assertThat(run(node, "transactions abort t 0 --producer 0")).isEqualTo(ExitCode.CONFLICT);
      assertThat(err.toString()).contains("is not hanging");
      assertThat(run(node, "transactions abort t 0 --producer 7")).isEqualTo(ExitCode.NOT_FOUND);
      assertThat(run(node, "transactions abort t 5 --producer 0")).isEqualTo(ExitCode.NOT_FOUND);
      assertThat(err.toString()).contains("topic 't' has no partition 5");
    }
    HangingTransaction.forget(data);
    try (TestNode node = TestNode.start(data, HangingTransaction.SETTINGS)) {
      assertThat(run(node, "cluster")).isEqualTo(ExitCode.OK);
      assertThat(out.toString())
          .contains("long transaction: consumers", "wait in t-0 for producer 0 in epoch 0");
      assertThat(run(node, "transactions find-hanging --output json")).isEqualTo(ExitCode.OK);
      assertThat(out.toString()).contains("\"topic\" : \"t\"", "\"producer\" : 0");
      assertThat(run(node, "transactions abort t 0 --producer 0")).isEqualTo(ExitCode.OK);
      assertThat(out.toString()).contains("aborted: producer 0 in t-0");
      assertThat(run(node, "transactions find-hanging")).isEqualTo(ExitCode.OK);
      assertThat(err.toString()).contains("no hanging transactions; 0 are open");
    }
  }

  private int run(TestNode node, String arguments) {
    out.getBuffer().setLength(0);
    err.getBuffer().setLength(0);
    return Main.run(out, err, (arguments + " --bootstrap " + node.bootstrap()).split(" "));
  }
}
