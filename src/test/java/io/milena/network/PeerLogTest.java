package io.milena.network;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.milena.common.Clock;
import io.milena.network.transport.ForeignProtocol;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

@Isolated
class PeerLogTest {

  private static final Logger LOGGER = (Logger) LoggerFactory.getLogger("io.milena.network");

  private final ListAppender<ILoggingEvent> logged = new ListAppender<>();
  private final List<Runnable> later = new ArrayList<>();
  private long nowMs = 1_000_000;

  private final PeerLog peerLog =
      new PeerLog(
          new Clock() {
            @Override
            public long wallClockMs() {
              return nowMs;
            }

            @Override
            public long monotonicNanos() {
              return TimeUnit.MILLISECONDS.toNanos(nowMs);
            }
          },
          later::add);

  @BeforeEach
  void listen() {
    logged.start();
    LOGGER.addAppender(logged);
  }

  @AfterEach
  void stopListening() {
    LOGGER.detachAppender(logged);
  }

  @Test
  void logsEachOfAFewEvents() {
    for (int i = 1; i <= PeerLog.BURST_MAX; i++) {
      peerLog.warn("10.0.0.1", "bad frame " + i);
    }
    assertThat(messages()).hasSize(PeerLog.BURST_MAX).contains("bad frame 2", "bad frame 19");
    assertThat(later).isEmpty();
  }

  @Test
  void summarizesSuppressedEventsWithCountAndLastEvent() {
    for (int i = 1; i <= PeerLog.BURST_MAX + 4; i++) {
      peerLog.warn("10.0.0.1", "bad frame " + i);
    }
    peerLog.warn("10.0.0.2", "other peer");
    assertThat(messages()).hasSize(PeerLog.BURST_MAX + 1).contains("other peer");
    assertThat(later).as("one summary, however many").hasSize(1);
    endInterval();
    assertThat(messages().getLast())
        .isEqualTo("bad frame 24 (the last of 4 suppressed messages about 10.0.0.1 in 10 s)");
  }

  @Test
  void repeatedBadFramesLogOneLinePerInterval() {
    for (int interval = 0; interval < 10; interval++) {
      for (int i = 0; i < 100; i++) {
        peerLog.warn("10.0.0.1", "bad frame");
      }
      endInterval();
    }
    assertThat(messages()).hasSize(PeerLog.BURST_MAX + 10);
    endInterval();
    peerLog.warn("10.0.0.1", "again");
    peerLog.warn("10.0.0.1", "and again");
    assertThat(messages()).endsWith("again", "and again");
  }

  @Test
  void missedSummaryDoesNotSuppressLogging() {
    for (int i = 0; i <= PeerLog.BURST_MAX; i++) {
      peerLog.warn("10.0.0.1", "line " + i);
    }
    nowMs += 2 * PeerLog.INTERVAL_MS;
    peerLog.warn("10.0.0.1", "next");
    assertThat(messages()).hasSize(PeerLog.BURST_MAX + 1).endsWith("next");
  }

  @ParameterizedTest
  @ValueSource(strings = {"GET / HTTP/1.1", "POST /x", "PRI * HTTP/2.0", "HEAD /"})
  void identifiesHttpRequest(String request) {
    assertThat(ForeignProtocol.hint(sizeField(request.getBytes(StandardCharsets.US_ASCII))))
        .contains("HTTP request", "--http");
  }

  @Test
  void distinguishesTlsHandshakeFromOversizedFrame() {
    assertThat(ForeignProtocol.hint(sizeField(new byte[] {0x16, 0x03, 0x01, 0x02})))
        .contains("TLS handshake");
    assertThat(ForeignProtocol.hint(200 * 1024 * 1024)).isEmpty();
    assertThat(ForeignProtocol.hint(-1)).isEmpty();
  }

  private static int sizeField(byte[] bytes) {
    return ByteBuffer.wrap(bytes).getInt();
  }

  private void endInterval() {
    nowMs += PeerLog.INTERVAL_MS;
    List<Runnable> due = List.copyOf(later);
    later.clear();
    due.forEach(Runnable::run);
  }

  private List<String> messages() {
    return logged.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
  }

  @Test
  void logsStackTraceOfRepeatedFailureOnce() {
    for (int i = 0; i < 3 * PeerLog.BURST_MAX; i++) {
      peerLog.failed("10.0.0.1", "request " + i + " failed", new IllegalStateException("n" + i));
    }
    assertThat(logged.list).hasSize(PeerLog.BURST_MAX + 1);
    assertThat(logged.list).filteredOn(event -> event.getThrowableProxy() != null).hasSize(1);
  }
}
