package io.milena.common.files;

import java.io.IOException;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.EnumMap;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * The errors of the operating system that Milena handles specifically. Java does not expose {@code
 * errno}. An exception contains only the text of {@code strerror}, which depends on the locale and
 * on the C library. This class therefore calls the same function to get the text of each error.
 */
public enum OsError {
  EIO(5, 5, "Input/output error"),
  ENOSPC(28, 28, "No space left on device"),
  EDQUOT(122, 69, "Disk quota exceeded"),
  // ENFILE must precede EMFILE, because its text contains that of EMFILE.
  ENFILE(23, 23, "Too many open files in system"),
  EMFILE(24, 24, "Too many open files"),
  ENOMEM(12, 12, "Cannot allocate memory"),
  EPIPE(32, 32, "Broken pipe"),
  EADDRINUSE(98, 48, "Address already in use"),
  ETIMEDOUT(110, 60, "Connection timed out"),
  EHOSTUNREACH(113, 65, "No route to host"),
  ECONNREFUSED(111, 61, "Connection refused");

  private final int linuxErrno;
  private final int bsdErrno;

  /** The C library uses this text by default, and whenever it cannot load its translations. */
  private final String untranslated;

  OsError(int linuxErrno, int bsdErrno, String untranslated) {
    this.linuxErrno = linuxErrno;
    this.bsdErrno = bsdErrno;
    this.untranslated = untranslated;
  }

  /** Returns the error that caused an exception, or null if it is none of these. */
  public static @Nullable OsError of(IOException failure) {
    String message = failure.getMessage();
    if (message == null) {
      return null;
    }
    // Trying these first avoids the cost of the native call in most processes.
    for (OsError error : values()) {
      if (message.contains(error.untranslated)) {
        return error;
      }
    }
    for (Map.Entry<OsError, String> text : NativeTexts.TEXTS.entrySet()) {
      if (message.contains(text.getValue())) {
        return text.getKey();
      }
    }
    return null;
  }

  /** Returns whether this error has caused a failure, or the exception that it wraps. */
  public boolean hasCaused(Throwable failure) {
    return (failure instanceof IOException io && of(io) == this)
        || (failure.getCause() instanceof IOException cause && of(cause) == this);
  }

  /**
   * Loads the texts now if the locale may translate them. A process that must survive a lack of
   * file descriptors or memory calls this method at startup, because loading needs both.
   */
  public static void preload() {
    if (Stream.of("LANGUAGE", "LC_ALL", "LC_MESSAGES", "LANG")
        .map(System::getenv)
        .anyMatch(name -> name != null && !name.matches("|POSIX|C(\\..*)?|en(_[^:]*)?"))) {
      var _ = NativeTexts.TEXTS;
    }
  }

  private static final class NativeTexts {
    private static final int TEXT_BYTES_MAX = 1024;

    static final Map<OsError, String> TEXTS = load();

    @SuppressWarnings("restricted") // The JVM options enable native access.
    private static Map<OsError, String> load() {
      Map<OsError, String> texts = new EnumMap<>(OsError.class);
      try {
        Linker linker = Linker.nativeLinker();
        MethodHandle strerror =
            linker.downcallHandle(
                linker.defaultLookup().findOrThrow("strerror"),
                FunctionDescriptor.of(ValueLayout.ADDRESS, ValueLayout.JAVA_INT));
        boolean isLinux = "Linux".equals(System.getProperty("os.name"));
        // The JDK decodes the messages of its exceptions with this charset.
        Charset charset = Charset.forName(System.getProperty("sun.jnu.encoding"));
        for (OsError error : values()) {
          MemorySegment text =
              (MemorySegment) strerror.invokeExact(isLinux ? error.linuxErrno : error.bsdErrno);
          byte[] bytes =
              text.reinterpret(TEXT_BYTES_MAX)
                  .getString(0, StandardCharsets.ISO_8859_1)
                  .getBytes(StandardCharsets.ISO_8859_1);
          texts.put(error, new String(bytes, charset));
        }
      } catch (Throwable failure) {
        LoggerFactory.getLogger(OsError.class)
            .warn(
                "Cannot load the error messages of the operating system, so a full disk may not be"
                    + " recognized. Set LC_ALL=C.UTF-8. Cause: {}",
                failure.toString());
      }
      return texts;
    }
  }
}
