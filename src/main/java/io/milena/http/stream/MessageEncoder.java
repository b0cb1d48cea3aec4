package io.milena.http.stream;

import akka.http.javadsl.model.ws.Message;
import akka.http.javadsl.model.ws.TextMessage;
import io.milena.http.HttpFailure;
import io.milena.http.transport.ClosingFrame;
import io.milena.http.transport.HttpSocket;
import io.milena.http.view.DecodedRecord;
import io.milena.http.view.RecordJson;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Encodes each record as a WebSocket message, optionally preceded by the start position. It sends
 * no keep-alives, because WebSocket has its own pings.
 */
final class MessageEncoder implements Encoder<List<Message>> {

  /** The base of application-defined close codes, to which the HTTP status is added. */
  private static final int OWN_CODES = 4000;

  private final RecordJson json;
  private final HttpSocket socket;
  private List<Message> messages = new ArrayList<>(0);
  private int sizeBytes;

  MessageEncoder(RecordJson json, HttpSocket socket) {
    this.json = json;
    this.socket = socket;
  }

  @Override
  public void begin(Supplier<String> position) {
    if (json.positions()) {
      add(RecordJson.position(position.get()));
    }
  }

  @Override
  public void add(
      TopicPartition partition,
      DecodedRecord record,
      Supplier<String> position,
      @Nullable String transaction) {
    add(json.write(partition, record, position, transaction));
  }

  private void add(byte[] text) {
    sizeBytes += text.length;
    messages.add(TextMessage.create(new String(text, StandardCharsets.UTF_8)));
  }

  @Override
  public int sizeBytes() {
    return sizeBytes;
  }

  @Override
  public List<Message> take() {
    List<Message> taken = messages;
    messages = new ArrayList<>(0);
    sizeBytes = 0;
    return taken;
  }

  @Override
  public @Nullable List<Message> keepAlive() {
    return null;
  }

  @Override
  public @Nullable List<Message> end(HttpFailure failure) {
    socket.closeWith(
        ClosingFrame.of(OWN_CODES + failure.status(), String.valueOf(failure.getMessage())));
    return null;
  }
}
