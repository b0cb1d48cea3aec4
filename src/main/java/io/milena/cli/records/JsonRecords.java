package io.milena.cli.records;

import io.milena.common.notation.InputException;
import io.milena.common.notation.NewRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/** Parses the records of one JSON file, whose first record shows whether kcat wrote it. */
final class JsonRecords implements JsonInput.Parser {

  private final Destination destination;
  private @Nullable Boolean isKcat;

  JsonRecords(Destination destination) {
    this.destination = destination;
  }

  @Override
  public @Nullable ProducerRecord<byte[], byte[]> read(byte[] json, long line) {
    if (isKcat == null) {
      isKcat = KcatRecord.matches(json);
    }
    try {
      NewRecord record = isKcat ? KcatRecord.read(json, line) : RecordJson.read(json, line);
      return record == null ? null : destination.of(record);
    } catch (InputException invalid) {
      String message = String.valueOf(invalid.getMessage());
      throw message.startsWith("Unrecognized field") || message.startsWith("it is not a JSON obj")
          ? new InputException(message + ". To send the JSON as the value, use --input documents")
          : invalid;
    }
  }
}
