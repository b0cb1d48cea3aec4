package io.milena.common.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OpenFilesTest {

  @TempDir Path directory;

  /**
   * The channels that the simulated operating system has opened. It rejects opens above its limit.
   */
  private final List<FileChannel> opened = new ArrayList<>();

  private int allowed = Integer.MAX_VALUE;

  private ReopenableFileChannel file(OpenFiles files, String name) throws IOException {
    Path path = directory.resolve(name);
    Files.write(path, new byte[0]);
    return files.file(() -> {
      if (openedNow() >= allowed) {
        throw new FileSystemException(path.toString(), null, "Too many open files");
      }
      FileChannel channel =
          FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
      opened.add(channel);
      return channel;
    });
  }

  private long openedNow() {
    return opened.stream().filter(FileChannel::isOpen).count();
  }

  private static String read(FileChannel file) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate((int) file.size());
    assertThat(file.read(bytes, 0)).isEqualTo(bytes.capacity());
    return new String(bytes.array(), java.nio.charset.StandardCharsets.UTF_8);
  }

  private static void write(FileChannel file, String text) throws IOException {
    file.write(ByteBuffer.wrap(text.getBytes(java.nio.charset.StandardCharsets.UTF_8)), 0);
  }

  @Test
  void fileIsOpenOnlyWhileItIsUsed() throws Exception {
    OpenFiles files = new OpenFiles(() -> 100);
    ReopenableFileChannel file = file(files, "one");
    assertThat(openedNow()).isZero();
    write(file, "text");
    assertThat(read(file)).isEqualTo("text");
    files.closeIdle();
    assertThat(openedNow()).as("just used").isOne();
    files.closeIdle();
    assertThat(openedNow()).isZero();
    assertThat(files.count()).isZero();
    assertThat(read(file)).isEqualTo("text");
  }

  @Test
  void openFilesDoNotExceedLimit() throws Exception {
    OpenFiles files = new OpenFiles(() -> 20);
    List<ReopenableFileChannel> all = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      all.add(file(files, "file-" + i));
      write(all.get(i), "text " + i);
      assertThat(openedNow()).isLessThanOrEqualTo(20);
    }
    Random random = new Random(1);
    for (int i = 0; i < 2_000; i++) {
      int any = random.nextInt(all.size());
      assertThat(read(all.get(any))).isEqualTo("text " + any);
      assertThat(openedNow()).isLessThanOrEqualTo(20);
    }
  }

  @Test
  void frequentlyUsedFileStaysOpen() throws Exception {
    OpenFiles files = new OpenFiles(() -> 40);
    ReopenableFileChannel busy = file(files, "busy");
    write(busy, "text");
    FileChannel descriptor = opened.getFirst();
    for (int i = 0; i < 200; i++) {
      write(file(files, "file-" + i), "text");
      assertThat(read(busy)).isEqualTo("text");
    }
    assertThat(descriptor.isOpen()).isTrue();
  }

  @Test
  void fileIsNeverClosedWhileInUse() throws Exception {
    OpenFiles files = new OpenFiles(() -> 1);
    ReopenableFileChannel file = file(files, "sent");
    ReopenableFileChannel other = file(files, "other");
    write(file, "text");
    StringBuilder sent = new StringBuilder();
    long count =
        file.transferTo(
            0,
            4,
            new WritableByteChannel() {
              @Override
              public int write(ByteBuffer bytes) throws IOException {
                files.closeIdle();
                files.closeIdle();
                OpenFilesTest.write(other, "needs room");
                assertThat(opened.getFirst().isOpen()).isTrue();
                sent.append(java.nio.charset.StandardCharsets.UTF_8.decode(bytes));
                return sent.length();
              }

              @Override
              public boolean isOpen() {
                return true;
              }

              @Override
              public void close() {}
            });
    assertThat(count).isEqualTo(4);
    assertThat(sent).hasToString("text");
  }

  @Test
  void readerFindsFileDuringRename() throws Exception {
    OpenFiles files = new OpenFiles(() -> 100);
    Path[] path = {directory.resolve("before")};
    Files.writeString(path[0], "text");
    ReopenableFileChannel file =
        files.file(() -> FileChannel.open(path[0], StandardOpenOption.READ));
    FutureTask<String> reading = new FutureTask<>(() -> read(file));
    Thread reader = new Thread(reading);
    file.runExclusively(() -> {
      Path after = directory.resolve("after");
      Files.move(path[0], after);
      reader.start();
      while (reader.getState() != Thread.State.BLOCKED) {
        Thread.onSpinWait();
      }
      path[0] = after;
    });
    assertThat(reading.get()).isEqualTo("text");
  }

  @Test
  void closesLogFilesWhenDescriptorsAreExhaustedByOthers() throws Exception {
    OpenFiles files = new OpenFiles(() -> 100);
    allowed = 3;
    for (int i = 0; i < 10; i++) {
      write(file(files, "file-" + i), "text");
    }
    allowed = 0;
    ReopenableFileChannel none = file(files, "none");
    assertThatThrownBy(none::size)
        .isInstanceOfSatisfying(
            IOException.class,
            e -> assertThat(ResourceShortage.of(e)).isEqualTo(ResourceShortage.FILES));
    allowed = 1;
    assertThat(none.size()).isZero();
  }

  @Test
  void fileThatIsClosedStaysClosed() throws Exception {
    OpenFiles files = new OpenFiles(() -> 100);
    ReopenableFileChannel file = file(files, "closed");
    write(file, "text");
    file.close();
    assertThat(openedNow()).isZero();
    assertThatThrownBy(file::size).isInstanceOf(ClosedChannelException.class);
    files.closeIdle();
    assertThat(files.count()).isZero();
  }

  @Test
  void interruptedReaderDoesNotCloseFileForOtherReaders() throws Exception {
    OpenFiles files = new OpenFiles(() -> 100);
    ReopenableFileChannel file = file(files, "interrupted");
    write(file, "text");
    Thread.currentThread().interrupt();
    assertThatThrownBy(() -> read(file)).isInstanceOf(ClosedByInterruptException.class);
    assertThat(Thread.interrupted()).isTrue();
    assertThat(read(file)).isEqualTo("text");
  }
}
