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
  static final String AUTHORITY = "connection.ca.file";
  static final String INDEX = "index";
  static final String KEY_IGNORE = "key.ignore";
  static final String WRITE_METHOD = "write.method";
  static final String NULL_VALUES = "behavior.on.null.values";

  SearchSettings(Map<String, String> settings) {
    super(definition(), settings, false);
  }

  static ConfigDef definition() {
    return new ConfigDef()
        .define(
            URL,
            ConfigDef.Type.STRING,
            ConfigDef.NO_DEFAULT_VALUE,
            matching("https?://[^\\s,@?#]+", "write one address, such as http://127.0.0.1:9200"),
            Importance.HIGH,
            "Where the search engine is.")
        .define(USER, ConfigDef.Type.STRING, "", Importance.MEDIUM, "Who logs in.")
        .define(PASSWORD, ConfigDef.Type.PASSWORD, "", Importance.MEDIUM, "That user's password.")
        .define(
            API_KEY,
            ConfigDef.Type.PASSWORD,
            "",
            Importance.MEDIUM,
            "An encoded API key of Elasticsearch, in place of a user.")
        .define(
            AUTHORITY,
            ConfigDef.Type.STRING,
            "",
            Importance.MEDIUM,
            "A PEM file of the certificates to trust, in place of the JDK's.")
        .define(
            INDEX,
            ConfigDef.Type.STRING,
            "{topic}",
            matching(
                "(?![_+-])[^A-Z\\s\\\\/*?\"<>|,#:]+",
                "take small letters, digits, '.', '_' and '-'"),
            Importance.HIGH,
            "The index; {topic} stands for the topic in small letters.")
        .define(
            KEY_IGNORE,
            ConfigDef.Type.BOOLEAN,
            false,
            Importance.MEDIUM,
            "Whether each record is a document of its own, whatever its key.")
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
            "Whether a tombstone deletes its document, is filtered out, or is an error.");
  }

  private static ConfigDef.Validator matching(String pattern, String remedy) {
    return (name, value) -> {
      if (value != null && !value.toString().matches(pattern)) {
        throw new ConfigException(name, value, remedy);
      }
    };
  }
}
