package io.milena.common.files;

import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.input.BOMInputStream;

/** Decodes text that people have saved. It is UTF-8, unless a byte order mark names UTF-16. */
public final class TextFile {

  private TextFile() {}

  /**
   * Returns the text of a file, without its byte order mark.
   *
   * @throws IOException also if the bytes are not valid text, with the file's name and the remedy
   */
  public static String read(Path file) throws IOException {
    try (InputStream bytes = Files.newInputStream(file)) {
      return readAll(reader(bytes), file);
    }
  }

  /** Checks a file for a parser that reads only UTF-8, with the errors of {@link #read}. */
  public static void requireUtf8(Path file) throws IOException {
    try (Reader reader = Files.newBufferedReader(file)) {
      var _ = readAll(reader, file);
    }
  }

  private static String readAll(Reader reader, Path file) throws IOException {
    String problem = file + " is not UTF-8 text: save it as UTF-8";
    try {
      String text = reader.readAllAsString();
      // UTF-16 without its mark can be valid UTF-8, in which no name would be recognized.
      if (text.indexOf('\0') >= 0) {
        throw new IOException(problem);
      }
      return text;
    } catch (CharacterCodingException invalid) {
      throw new IOException(problem, invalid);
    }
  }

  /** Returns a reader that throws a {@link CharacterCodingException} at invalid bytes. */
  public static Reader reader(InputStream bytes) throws IOException {
    BOMInputStream marked =
        BOMInputStream.builder()
            .setInputStream(bytes)
            .setByteOrderMarks(ByteOrderMark.UTF_8, ByteOrderMark.UTF_16LE, ByteOrderMark.UTF_16BE)
            .get();
    Charset charset =
        marked.hasBOM() ? Charset.forName(marked.getBOMCharsetName()) : StandardCharsets.UTF_8;
    return new InputStreamReader(marked, charset.newDecoder());
  }
}
