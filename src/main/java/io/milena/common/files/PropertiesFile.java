package io.milena.common.files;

import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.utils.Utils;

/** Reads and writes properties files in UTF-8. */
public final class PropertiesFile {

  private PropertiesFile() {}

  /**
   * Returns the properties as a map that the caller may change. Values are trimmed, as in Kafka.
   *
   * @throws IOException also if the file is not {@linkplain TextFile text}
   * @throws IllegalArgumentException if it has a malformed Unicode escape
   */
  public static Map<String, String> read(Path file) throws IOException {
    Properties properties = new Properties();
    properties.load(new StringReader(TextFile.read(file)));
    properties.replaceAll((_, value) -> value.toString().strip());
    return Utils.propsToStringMap(properties);
  }

  /** Atomically replaces a file with one that only its owner can read. */
  public static void writeSecret(Path file, Map<String, String> properties, String comment)
      throws IOException {
    StringWriter text = new StringWriter();
    Utils.mkProperties(properties).store(text, comment);
    AtomicFileWriter.writeSecret(file, text.toString());
  }
}
