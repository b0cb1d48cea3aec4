package io.milena.http.stream;

import akka.util.ByteString;
import io.milena.http.HttpFailure;
import io.milena.http.Responses;
import io.milena.http.view.DecodedRecord;
import io.milena.http.view.RecordJson;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Encodes records as the text body of a response. */
final class TextEncoder implements Encoder<ByteString> {

  private final Framing framing;
  private final RecordJson json;
  private final ChunkBuffer bytes = new ChunkBuffer();

  TextEncoder(Framing framing, RecordJson json) {
    this.framing = framing;
    this.json = json;
  }

  @Override
  public void begin(Supplier<String> position) {
    framing.begin(bytes, json.positions(), position);
  }

  @Override
  public void add(
      TopicPartition partition,
      DecodedRecord record,
      Supplier<String> position,
      @Nullable String transaction) {
    framing.add(bytes, json.write(partition, record, position, transaction), position);
  }

  @Override
  public int sizeBytes() {
    return bytes.size();
  }

  @Override
  public ByteString take() {
    return bytes.take();
  }

  @Override
  public ByteString keepAlive() {
    return ByteString.fromString(framing.keepAlive());
  }

  @Override
  public ByteString end(HttpFailure failure) {
    return ByteString.fromString(framing.error(Responses.object(failure).toString()));
  }
}
