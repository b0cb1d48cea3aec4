package io.milena.http.view;

import io.milena.http.Client;
import io.milena.http.Exchange;
import io.milena.http.schema.RecordDecoder;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;

/** How one reader is shown keys and values. Any thread. */
@FunctionalInterface
public interface Decoding {

  /** As they are in the log. */
  Decoding NONE = (_, _, _) -> Optional.empty();

  /** Where a request says {@code decode=true}: by the schemas that its client may see. */
  static CompletionStage<Decoding> of(Exchange exchange, RecordDecoder decoder) {
    Client client = exchange.client();
    Decoding bySchema =
        (bytes, record, isKey) -> decoder.decode(client, bytes, record.headers(), isKey);
    return exchange.queryFlag("decode", false)
        ? decoder.ready().thenApply(_ -> bySchema)
        : CompletableFuture.completedFuture(NONE);
  }

  /** The key or the value of a record as JSON; empty where it stays as it is. */
  Optional<RecordDecoder.Decoded> decode(@Nullable ByteBuffer bytes, Record record, boolean isKey);

  /** A record, to be filtered and written. */
  default ShownRecord show(Record record) {
    return new ShownRecord(record, this);
  }
}
