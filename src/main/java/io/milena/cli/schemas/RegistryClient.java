package io.milena.cli.schemas;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.common.Clock;
import io.milena.metadata.config.SubjectStrategy;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.store.SchemaApi;
import io.milena.schema.store.SchemaChoice;
import io.milena.schema.type.InvalidSchemaException;
import io.milena.schema.type.ParsedSchema;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A client for the cluster's schema registry. It uses the first bootstrap node that responds. */
record RegistryClient(Connection connection, String topic) {

  /**
   * Looks up or registers a schema.
   *
   * @throws CliException if no node responds or the registry rejects the request
   */
  SchemaApi.SchemaResponse request(SchemaChoice choice, @Nullable UUID guid) {
    List<String> reasons = new ArrayList<>();
    for (InetSocketAddress each : connection.addresses()) {
      try {
        SchemaApi.SchemaResponse response =
            SchemaApi.call(
                connection.privateClient(),
                each,
                new SchemaApi.SchemaRequest(topic, choice, guid, null),
                (int) connection.timeout().toMillis());
        if (response.errorMessage() != null) {
          throw new CliException(ExitCode.FAILURE, response.errorMessage());
        }
        return response;
      } catch (IOException failure) {
        reasons.add(String.valueOf(failure.getMessage()));
      }
    }
    throw new CliException(
        ExitCode.UNREACHABLE,
        "no Milena node responded to the schema registry request: " + String.join("; ", reasons));
  }

  /**
   * Returns the codec for a schema.
   *
   * @throws InvalidPayloadException if the schema cannot be used
   */
  static Codec codec(SchemaApi.SchemaResponse schema) {
    try {
      return Codec.of(
          ParsedSchema.of(schema.type(), schema.text(), schema.referred(), false), Clock.system());
    } catch (InvalidSchemaException wrong) {
      throw new InvalidPayloadException("the schema cannot be used: " + wrong.getMessage());
    }
  }

  /** Returns the latest schema ID of the subject {@code TOPIC-value}, if the user can see one. */
  OptionalInt valueSchemaId() {
    SchemaChoice latest =
        new SchemaChoice(false, null, SubjectStrategy.TOPIC_NAME, null, -1, -1, null);
    try {
      return OptionalInt.of(request(latest, null).id());
    } catch (CliException _) {
      return OptionalInt.empty();
    }
  }
}
