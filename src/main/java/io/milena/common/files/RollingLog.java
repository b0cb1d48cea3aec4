package io.milena.common.files;

import ch.qos.logback.core.Appender;
import ch.qos.logback.core.Context;
import ch.qos.logback.core.ContextBase;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.encoder.EncoderBase;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.RollingPolicyBase;
import ch.qos.logback.core.rolling.RolloverFailure;
import ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy;
import ch.qos.logback.core.util.Duration;
import ch.qos.logback.core.util.FileSize;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;

/**
 * The log file of a process, which is rotated by size. The rotated files are {@code FILE.1} (the
 * newest), {@code FILE.2} and so on, and the oldest one is deleted.
 *
 * @param fileBytes the size at which the file is rotated; its last write may exceed that size
 * @param rotatedFiles the number of rotated files to keep, at least 1
 */
public record RollingLog(Path file, long fileBytes, int rotatedFiles) {

  /** Returns the rotated file with a number, or the current file for 0. */
  public static Path rotated(Path file, int number) {
    return number == 0 ? file : file.resolveSibling(file.getFileName() + "." + number);
  }

  /** Returns an appender to this log. It is started unless the file cannot be opened. */
  public <E> Appender<E> appender(Context context, Encoder<E> encoder) {
    RollingFileAppender<E> appender = new RollingFileAppender<>();
    appender.setContext(context);
    appender.setName(file.toString());
    appender.setFile(file.toString());
    appender.setEncoder(encoder);
    appender.setRollingPolicy(new Renaming());
    SizeBasedTriggeringPolicy<E> size = new SizeBasedTriggeringPolicy<>();
    size.setMaxFileSize(new FileSize(fileBytes));
    // By default, the size is checked once a minute, in which a process can log gigabytes.
    size.setCheckIncrement(new Duration(0));
    size.start();
    appender.setTriggeringPolicy(size);
    appender.start();
    return appender;
  }

  /**
   * Opens an unbuffered stream to this log. The file is rotated only between two writes.
   *
   * @throws IOException if the file cannot be opened
   */
  public OutputStream open() throws IOException {
    Appender<byte[]> appender = appender(new ContextBase(), new Unencoded());
    if (!appender.isStarted()) {
      throw new IOException("cannot write to " + file + ": check its owner and permissions");
    }
    return new OutputStream() {
      @Override
      public void write(int value) {
        appender.doAppend(new byte[] {(byte) value});
      }

      @Override
      public void write(byte[] bytes, int offset, int length) {
        appender.doAppend(Arrays.copyOfRange(bytes, offset, offset + length));
      }

      @Override
      public void close() {
        appender.stop();
      }
    };
  }

  /**
   * Replaces {@code FixedWindowRollingPolicy}, which parses the path as a pattern and therefore
   * fails if a directory name contains {@code %}.
   */
  private final class Renaming extends RollingPolicyBase {

    @Override
    public void rollover() {
      try {
        for (int number = rotatedFiles; number > 0; number--) {
          Path newer = rotated(file, number - 1);
          if (Files.exists(newer)) {
            Files.move(newer, rotated(file, number), StandardCopyOption.REPLACE_EXISTING);
          }
        }
      } catch (IOException failure) {
        throw new RolloverFailure("Cannot rotate " + file, failure);
      }
    }

    @Override
    public String getActiveFileName() {
      return file.toString();
    }
  }

  private static final class Unencoded extends EncoderBase<byte[]> {

    @Override
    public byte[] headerBytes() {
      return new byte[0];
    }

    @Override
    public byte[] encode(byte[] bytes) {
      return bytes;
    }

    @Override
    public byte[] footerBytes() {
      return new byte[0];
    }
  }
}
