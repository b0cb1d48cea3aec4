package io.milena.connect.search;

import java.util.Map;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.ConfigException;

/** The settings of the search sink. */
final class SearchSettings extends AbstractConfig {

  static final String URL = "connection.url";
  static final String USER = "connection.username";
  static final String PASSWORD = "connection.password";
  static final String API_KEY = "connection.api.key";
  static final String CA_FILE = "connection.ca.file";
  static final String INDEX = "index";
  static final String KEY_IGNORE = "key.ignore";
  static final String WRITE_METHOD = "write.method";
  static final String NULL_VALUES = "behavior.on.null.values";
  static final String LOGICAL_TYPES = "logical.types";
  static final String SHARING = "index.sharing";

  static final String SHARING_REMEDY =
      "give each topic its own index, or set index.sharing to prefix (each ID begins with its"
          + " topic) or to merge (equal keys mean the same document)";

  SearchSettings(Map<String, String> settings) {
    super(definition(), settings, false);
  }

  boolean isReadable() {
    return getString(LOGICAL_TYPES).equals("readable");
  }

  /** Returns whether an index may have the keys of only one topic as its IDs. */
  boolean isIndexExclusive() {
    return getString(SHARING).equals("reject") && !getBoolean(KEY_IGNORE);
  }

  static ConfigDef definition() {
    return new ConfigDef()
        .define(
            URL,
            ConfigDef.Type.STRING,
            ConfigDef.NO_DEFAULT_VALUE,
            matching("https?://[^\\s,@?#]+", "specify a single URL, such as http://127.0.0.1:9200"),
            Importance.HIGH,
            "The URL of the search engine.")
        .define(
            USER,
            ConfigDef.Type.STRING,
            "",
            Importance.MEDIUM,
            "The user name for basic authentication.")
        .define(
            PASSWORD,
            ConfigDef.Type.PASSWORD,
            "",
            Importance.MEDIUM,
            "The password for basic authentication.")
        .define(
            API_KEY,
            ConfigDef.Type.PASSWORD,
            "",
            Importance.MEDIUM,
            "An encoded Elasticsearch API key, used instead of a user name and password.")
        .define(
            CA_FILE,
            ConfigDef.Type.STRING,
            "",
            Importance.MEDIUM,
            "A PEM file with the CA certificates to trust instead of the JDK's trust store.")
        .define(
            INDEX,
            ConfigDef.Type.STRING,
            "{topic}",
            matching(
                "(?![_+-])[^A-Z\\s\\\\/*?\"<>|,#:]+",
                "use lowercase letters, digits, '.', '_' and '-'"),
            Importance.HIGH,
            "The index name. {topic} is replaced with the topic name in lowercase.")
        .define(
            SHARING,
            ConfigDef.Type.STRING,
            "reject",
            ConfigDef.ValidString.in("reject", "prefix", "merge"),
            Importance.MEDIUM,
            "Whether a second topic in an index is an error (reject), each document ID begins with"
                + " its topic (prefix), or equal keys of different topics are one document"
                + " (merge).")
        .define(
            KEY_IGNORE,
            ConfigDef.Type.BOOLEAN,
            false,
            Importance.MEDIUM,
            "Whether to write each record as a separate document, regardless of its key.")
        .define(
            WRITE_METHOD,
            ConfigDef.Type.STRING,
            "insert",
            ConfigDef.CaseInsensitiveValidString.in("insert", "upsert"),
            Importance.LOW,
            "Whether a record replaces its document (insert) or is merged into it (upsert).")
        .define(
            NULL_VALUES,
            ConfigDef.Type.STRING,
            "delete",
            ConfigDef.CaseInsensitiveValidString.in("delete", "ignore", "fail"),
            Importance.LOW,
            "Whether a tombstone deletes its document, is filtered out, or is an error.")
        .define(
            LOGICAL_TYPES,
            ConfigDef.Type.STRING,
            "encoded",
            ConfigDef.ValidString.in("readable", "encoded"),
            Importance.MEDIUM,
            "Whether dates, times and similar types are written as a database shows them, or in"
                + " Connect's encoding. New pipelines set it to readable.");
  }

  private static ConfigDef.Validator matching(String pattern, String remedy) {
    return (name, value) -> {
      if (value != null && !value.toString().matches(pattern)) {
        throw new ConfigException(name, value, remedy);
      }
    };
  }
}
