package io.milena.clients;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.recorded.ComparableResponse;
import io.milena.recorded.Exchange;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.FetchMetadata;
import org.apache.kafka.common.requests.RequestHeader;

/**
 * A proxy between a client and a broker that advertises the proxy's port. It records requests and
 * responses for {@code RecordedClientsTest}. Usage: {@code RecordingRelay PORT BROKER_PORT FILE
 * DESCRIPTION COMMAND...}. It runs the client command and exits when the command does. Repeated
 * requests that change no state are omitted.
 */
public final class RecordingRelay {

  private final List<Pending> requests = new ArrayList<>();
  private final Set<String> seen = new HashSet<>();
  private int connections;

  private RecordingRelay() {}

  private static final class Pending {
    final int connection;
    final RequestHeader header;
    final byte[] frame;
    volatile JsonNode response;

    Pending(int connection, byte[] frame) {
      this.connection = connection;
      this.frame = frame;
      this.header = RequestHeader.parse(ByteBuffer.wrap(frame));
    }

    ApiKeys api() {
      return header.apiKey();
    }
  }

  public static void main(String[] args) throws Exception {
    RecordingRelay relay = new RecordingRelay();
    int brokerPort = Integer.parseInt(args[1]);
    int exit;
    try (ServerSocket server =
        new ServerSocket(Integer.parseInt(args[0]), 50, InetAddress.getLoopbackAddress())) {
      Thread.ofVirtual().start(() -> relay.accept(server, brokerPort));
      exit =
          new ProcessBuilder(List.of(args).subList(4, args.length)).inheritIO().start().waitFor();
    }
    if (exit == 0) {
      relay.write(Path.of(args[2]), args[3]);
    }
    System.exit(exit);
  }

  private void accept(ServerSocket server, int brokerPort) {
    while (true) {
      try {
        Socket client = server.accept();
        Socket broker = new Socket(InetAddress.getLoopbackAddress(), brokerPort);
        Queue<Pending> unanswered = new ConcurrentLinkedQueue<>();
        int connection = ++connections;
        Thread.ofVirtual()
            .start(() -> relay(client, broker, frame -> ask(connection, frame, unanswered)));
        Thread.ofVirtual().start(() -> relay(broker, client, frame -> respond(frame, unanswered)));
      } catch (IOException closed) {
        return;
      }
    }
  }

  private interface Frames {
    void accept(byte[] frame);
  }

  private static void relay(Socket from, Socket to, Frames frames) {
    try (from;
        to) {
      DataInputStream in = new DataInputStream(from.getInputStream());
      DataOutputStream out = new DataOutputStream(to.getOutputStream());
      while (true) {
        byte[] frame = new byte[in.readInt()];
        in.readFully(frame);
        frames.accept(frame);
        ByteBuffer whole = ByteBuffer.allocate(Integer.BYTES + frame.length);
        out.write(whole.putInt(frame.length).put(frame).array());
      }
    } catch (IOException ended) {
      // One of them has closed the connection.
    }
  }

  private void ask(int connection, byte[] frame, Queue<Pending> unanswered) {
    Pending request = new Pending(connection, frame);
    unanswered.add(request);
    synchronized (requests) {
      requests.add(request);
    }
  }

  private static void respond(byte[] frame, Queue<Pending> unanswered) {
    Pending request = unanswered.remove();
    ByteBuffer bytes = ByteBuffer.wrap(frame, Integer.BYTES, frame.length - Integer.BYTES);
    short version = request.header.apiVersion();
    if (request.api().responseHeaderVersion(version) >= 1) {
      bytes.get();
    }
    ApiMessage response = request.api().messageType.newResponse();
    response.read(new ByteBufferAccessor(bytes), version);
    request.response = ComparableResponse.of(response, version);
  }

  private void write(Path file, String description) throws IOException {
    StringBuilder text = new StringBuilder("# ").append(description).append('\n');
    synchronized (requests) {
      for (Pending request : requests) {
        if (request.response != null && isNews(request)) {
          text.append(
              new Exchange(
                      request.connection,
                      request.api(),
                      request.header.apiVersion(),
                      request.frame,
                      request.response)
                  .lines());
        }
      }
    }
    Files.writeString(file, text);
  }

  /** Returns whether the request changes state or is the first of its kind. */
  private boolean isNews(Pending request) {
    ByteBuffer bytes = ByteBuffer.wrap(request.frame);
    short version = RequestHeader.parse(bytes).apiVersion();
    ApiMessage body = request.api().messageType.newRequest();
    body.read(new ByteBufferAccessor(bytes), version);
    return !changesNothing(body)
        || seen.add(
            request.api().name()
                + version
                + form(ComparableResponse.json(body, version))
                + bytes.remaining());
  }

  private static boolean changesNothing(ApiMessage request) {
    return switch (ApiKeys.forId(request.apiKey())) {
      case API_VERSIONS, METADATA, HEARTBEAT, FIND_COORDINATOR -> true;
      // Within a session, each fetch has its own epoch.
      case FETCH ->
          ((FetchRequestData) request).sessionEpoch() == FetchMetadata.FINAL_EPOCH
              && ((FetchRequestData) request).sessionId() == FetchMetadata.INVALID_SESSION_ID;
      case ApiKeys api -> api.name().startsWith("LIST_") || api.name().startsWith("DESCRIBE_");
    };
  }

  /**
   * Returns the shape of a request, without its values except for types: which fields are present,
   * and which lists are null or empty.
   */
  private static String form(JsonNode node) {
    if (node.isArray()) {
      Set<String> elements = new TreeSet<>();
      node.forEach(element -> elements.add(form(element)));
      return elements.toString();
    }
    if (!node.isObject()) {
      return node.isNull() ? "null" : "";
    }
    StringBuilder fields = new StringBuilder("{");
    node.properties()
        .forEach(field -> {
          boolean isType = field.getKey().endsWith("Type");
          fields
              .append(field.getKey())
              .append(isType ? field.getValue().toString() : form(field.getValue()));
        });
    return fields.append('}').toString();
  }
}
