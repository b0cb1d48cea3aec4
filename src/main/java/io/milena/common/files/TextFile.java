package io.milena.common.files;

import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PushbackInputStream;
import java.io.Reader;
import java.io.Serial;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.input.BOMInputStream;
import org.apache.commons.io.input.ReaderInputStream;

/** Decodes text that people have saved. It is UTF-8, unless a byte order mark names UTF-16. */
public final class TextFile {

  /** Reports bytes that are not text. */
  public static final class NotTextException extends IOException {
    @Serial private static final long serialVersionUID = 1L;

    NotTextException(String name) {
      super(name + " is not UTF-8 text: save it as UTF-8");
    }
  }

  private TextFile() {}

  /**
   * Returns the text of a file, without its byte order mark.
   *
   * @throws IOException also if the bytes are not valid text, with the file's name and the remedy
   */
  public static String read(Path file) throws IOException {
    try (InputStream bytes = Files.newInputStream(file)) {
      return read(bytes, file.toString());
    }
  }

  /** Like {@link #read(Path)}, for a stream that has this name in errors. It is not closed. */
  public static String read(InputStream bytes, String name) throws IOException {
    return readAll(reader(bytes), name);
  }

  /** Checks a file for a parser that reads only UTF-8, with the errors of {@link #read}. */
  public static void requireUtf8(Path file) throws IOException {
    try (Reader reader = Files.newBufferedReader(file)) {
      var _ = readAll(reader, file.toString());
    }
  }

  private static String readAll(Reader reader, String name) throws IOException {
    try {
      String text = reader.readAllAsString();
      // UTF-16 without its mark can be valid UTF-8, in which no name would be recognized.
      if (text.indexOf('\0') >= 0) {
        throw new NotTextException(name);
      }
      return text;
    } catch (CharacterCodingException _) {
      throw new NotTextException(name);
    }
  }

  /** Returns a reader that throws a {@link CharacterCodingException} at invalid bytes. */
  public static Reader reader(InputStream bytes) throws IOException {
    BOMInputStream marked = marked(bytes);
    return new InputStreamReader(marked, charset(marked).newDecoder());
  }

  /**
   * Returns text as UTF-8 without a byte order mark. Unless the mark names UTF-16, the bytes are
   * neither validated nor changed, because records may be binary.
   */
  public static InputStream utf8(InputStream bytes) throws IOException {
    // The library waits for more bytes than a short line from a pipe or a terminal has.
    PushbackInputStream peeked = new PushbackInputStream(bytes);
    int first = peeked.read();
    if (first < 0) {
      return InputStream.nullInputStream();
    }
    peeked.unread(first);
    if (first < 0x80) {
      return peeked;
    }
    BOMInputStream marked = marked(peeked);
    return charset(marked).equals(StandardCharsets.UTF_8)
        ? marked
        : ReaderInputStream.builder()
            .setReader(new InputStreamReader(marked, charset(marked).newDecoder()))
            .setCharset(StandardCharsets.UTF_8)
            .get();
  }

  private static BOMInputStream marked(InputStream bytes) throws IOException {
    return BOMInputStream.builder()
        .setInputStream(bytes)
        .setByteOrderMarks(ByteOrderMark.UTF_8, ByteOrderMark.UTF_16LE, ByteOrderMark.UTF_16BE)
        .get();
  }

  private static Charset charset(BOMInputStream marked) throws IOException {
    return marked.hasBOM() ? Charset.forName(marked.getBOMCharsetName()) : StandardCharsets.UTF_8;
  }
}
