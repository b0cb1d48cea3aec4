package io.milena.connect.worker;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WorkerLogsTest {

  @Test
  void masksUrlPasswordsInMessagesAndStackTraces(@TempDir Path directory) {
    Path file = directory.resolve("log");
    LoggerContext context = new LoggerContext();
    context.setMDCAdapter(new LogbackMDCAdapter());
    Logger log = context.getLogger("connector");
    log.addAppender(WorkerLogs.file(context, file));
    log.warn("url = {}", "jdbc:x://db?password=sesame", new IOException("http://ana:sesame@db"));
    context.stop();
    assertThat(file)
        .content()
        .contains("password=[hidden]", "ana:[hidden]@db")
        .doesNotContain("sesame");
  }
}
