package io.milena.network.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.network.Produces;
import io.milena.network.TestCertificates;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.common.record.internal.FileRecords;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests how an {@link OutputQueue} with file regions is written to a {@link TlsTransport}. */
@Tag("slow")
@Timeout(120)
class TlsOutputTest {

  private final byte[] stored = Produces.records(600_000, 3);
  private final BufferPool pool = new BufferPool(Long.MAX_VALUE);
  private final TlsBuffers buffers = new TlsBuffers();
  private final OutputQueue queue = new OutputQueue();
  private FileRecords file;
  private SocketChannel clientSocket;
  private TlsTransport client;
  private TlsTransport server;

  @BeforeEach
  void connect(@TempDir Path directory) throws Exception {
    file = FileRecords.open(Files.write(directory.resolve("records"), stored).toFile(), false);
    TestCertificates authority = new TestCertificates(directory, "authority");
    Map<String, String> settings = new HashMap<>(authority.of("node"));
    settings.put("ssl.provider", "SunJSSE");
    InetAddress host = InetAddress.getLoopbackAddress();
    try (var listener = ServerSocketChannel.open().bind(new InetSocketAddress(host, 0))) {
      var address = new InetSocketAddress(host, listener.socket().getLocalPort());
      clientSocket = SocketChannel.open(address);
      clientSocket.configureBlocking(false);
      SocketChannel accepted = listener.accept();
      accepted.setOption(StandardSocketOptions.TCP_NODELAY, true);
      accepted.setOption(StandardSocketOptions.SO_SNDBUF, 70_000).configureBlocking(false);
      TlsContext ofListener = TlsContext.ofListener("LISTENER", settings, false);
      TlsContext ofClient = TlsContext.ofClient(authority.trusting());
      server = TlsTransport.accepted(accepted, host, ofListener, pool, () -> buffers);
      client = TlsTransport.connecting(clientSocket, address, ofClient, pool, () -> buffers);
    }
    while (client.handshakeHere() + server.handshakeHere() > 0) {
      Thread.yield();
    }
  }

  @AfterEach
  void close() throws IOException {
    server.close();
    client.close();
    file.close();
  }

  /** Queues a range of the stored bytes, from their file or from memory. */
  private void add(boolean isRegion, int from, int sizeBytes) throws IOException {
    queue.add(
        isRegion
            ? new OutputPart.Region(file.sliceUnaligned(from, sizeBytes))
            : new OutputPart.Bytes(ByteBuffer.wrap(stored, from, sizeBytes), null, false));
  }

  private void assertDelivered(int sizeBytes, Random random) throws IOException {
    ByteBuffer received = ByteBuffer.allocate(sizeBytes);
    long written = 0;
    while (received.hasRemaining()) {
      written += server.flush() ? queue.writeTo(server) : 0;
      if (random.nextInt(4) == 0) {
        assertThat(client.read(received)).isNotNegative();
      }
    }
    assertThat(received.flip()).isEqualTo(ByteBuffer.wrap(stored, 0, sizeBytes));
    assertThat(written).isEqualTo(sizeBytes);
    assertThat(queue.isEmpty()).isTrue();
  }

  @Test
  void aRegionSharesOneTlsRecordWithTheBytesAroundIt() throws IOException {
    add(false, 0, 10);
    assertThat(queue.needsFile(server)).isFalse();
    assertDelivered(10, new Random(1)); // This also consumes the session ticket.

    add(false, 0, 50);
    add(true, 50, 9_000);
    add(false, 9_050, 5);
    assertThat(queue.writeMemoryTo(server)).isZero();
    assertThat(queue.needsFile(server)).isTrue();
    assertThat(queue.writeTo(server)).isEqualTo(9_055);

    ByteBuffer header = ByteBuffer.allocate(5);
    while (header.hasRemaining()) {
      assertThat(clientSocket.read(header)).isNotNegative();
    }
    assertThat((int) header.getShort(3)).isGreaterThan(9_055);
  }

  @Test
  @Seeded
  void anyPartsArriveInOrderThroughAFullSocket() throws IOException {
    for (long seed : Seeds.range(20)) {
      Random random = new Random(seed);
      for (int from = 0; from < stored.length; ) {
        int sizeBytes = Math.min(stored.length - from, 1 + random.nextInt(1 << random.nextInt(19)));
        add(random.nextBoolean(), from, sizeBytes);
        from += sizeBytes;
      }
      assertDelivered(stored.length, random);
    }
  }
}
