package io.milena.connect.search;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * One write of a {@code _bulk} request.
 *
 * @param source the document as JSON on one line, or null to delete the document
 * @param version the external version, which must exceed the stored one; if it is empty, the fields
 *     are merged into the stored document, because the update API accepts no external version
 */
record BulkAction(Document document, @Nullable String source, OptionalLong version) {

  private static final int MERGE_RETRIES = 3;

  /** Identifies a document. */
  record Document(String index, String id) {}

  BulkAction withSource(String other) {
    return new BulkAction(document, other, version);
  }

  BulkAction withVersion(long other) {
    return new BulkAction(document, source, OptionalLong.of(other));
  }

  /** Returns the lines of the request in UTF-8, each with its line break. */
  byte[] encode() {
    return lines().getBytes(UTF_8);
  }

  private String lines() {
    ObjectNode action = JsonNodeFactory.instance.objectNode();
    ObjectNode target =
        action
            .putObject(source == null ? "delete" : version.isPresent() ? "index" : "update")
            .put("_index", document.index)
            .put("_id", document.id);
    version.ifPresent(each -> target.put("version", each).put("version_type", "external"));
    if (source == null) {
      return action + "\n";
    }
    if (version.isPresent()) {
      return action + "\n" + source + "\n";
    }
    target.put("retry_on_conflict", MERGE_RETRIES);
    return action + "\n{\"doc\":" + source + ",\"doc_as_upsert\":true}\n";
  }
}
