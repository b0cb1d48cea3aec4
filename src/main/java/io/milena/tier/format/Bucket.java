package io.milena.tier.format;

import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import io.milena.common.OldRelease;
import io.milena.metadata.image.tier.ObjectId;
import io.milena.metadata.image.tier.TierState;
import io.milena.storage.batch.BatchLayout;
import io.milena.tier.store.Content;
import io.milena.tier.store.ObjectStore;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Utils;

/**
 * Names, writes and verifies the objects in a store. The methods block, and are thread-safe.
 *
 * <pre>
 * cluster-NAMESPACE/cluster-id                     the cluster's ID
 * cluster-NAMESPACE/objects/SE/SERIAL-GENERATION   chunks, a manifest or a restore point
 * cluster-NAMESPACE/points/TIME_SERIAL-GENERATION  publishes a restore point
 * </pre>
 *
 * <p>A manifest or a restore point consists of a version byte, its own ID, its content and a
 * CRC-32C.
 */
public final class Bucket {
  private static final int VERSION = 2;
  private static final String MARKER = "/cluster-id";

  /** Release 0.3.0 had this in place of {@link #MARKER}. */
  private static final String OLD_MARKER = "/owner";

  private static final Pattern DIRECTORY = Pattern.compile("cluster-([0-9a-f]{16})/?");
  private static final Pattern OBJECT = Pattern.compile("([0-9a-f]{16})-(\\d{1,9})(\\..*\\.tmp)?");
  private static final Pattern POINT = Pattern.compile("(\\d{1,18})_([0-9a-f]{16}-\\d{1,9})");

  private final ObjectStore store;
  private final LongSupplier random;

  /** Creates an instance whose namespaces and serial numbers come from {@code random}. */
  public Bucket(ObjectStore store, LongSupplier random) {
    this.store = store;
    this.random = random;
  }

  /** Returns the name of a cluster's directory. */
  public static String directory(long namespace) {
    return "cluster-" + HexFormat.of().toHexDigits(namespace);
  }

  /** Parses the result of {@link #directory}. */
  public static OptionalLong namespaceOf(String directory) {
    Matcher name = DIRECTORY.matcher(directory);
    return name.matches()
        ? OptionalLong.of(HexFormat.fromHexDigitsToLong(name.group(1)))
        : OptionalLong.empty();
  }

  /** Returns the namespaces of all clusters in the store. */
  public List<Long> namespaces() throws IOException {
    return store.list("").stream().flatMap(name -> namespaceOf(name).stream().boxed()).toList();
  }

  /** Creates a directory for a cluster, and returns its namespace. */
  public long createNamespace(Uuid clusterId) throws IOException {
    long namespace = random.getAsLong();
    putVerified(directory(namespace) + MARKER, Content.of(Utils.utf8(clusterId + "\n")));
    return namespace;
  }

  /** Returns whether the store has the directory that {@link #createNamespace} created. */
  public boolean hasNamespace(long namespace) throws IOException {
    return exists(directory(namespace) + MARKER);
  }

  /** Fails if a cluster's directory was written by a release whose formats are not supported. */
  public void requireSupported(long namespace) throws IOException {
    if (exists(directory(namespace) + OLD_MARKER)) {
      throw new IOException(OldRelease.rejection("its directory " + directory(namespace)));
    }
  }

  private boolean exists(String key) throws IOException {
    try {
      store.get(key, 0, ObjectStore.TO_END, OutputStream.nullOutputStream());
      return true;
    } catch (NoSuchFileException _) {
      return false;
    }
  }

  /**
   * Checks that the store has no unsupported data, and that objects can be listed, written, read
   * and deleted.
   */
  public void probe() throws IOException {
    for (long namespace : namespaces()) {
      requireSupported(namespace);
    }
    String key = "probe-" + HexFormat.of().toHexDigits(random.getAsLong());
    putVerified(key, Content.of(new byte[1]));
    store.delete(key);
  }

  /** Returns the ID for a new object of a cluster. */
  public ObjectId newId(TierState state) {
    return new ObjectId(state.home().namespace(), state.generation(), random.getAsLong());
  }

  /** Stores an object, and checks that the store then has it. */
  public void put(ObjectId id, Content content) throws IOException {
    putVerified(key(id), content);
  }

  private void putVerified(String key, Content content) throws IOException {
    store.put(key, content);
    ByteArrayOutputStream last = new ByteArrayOutputStream();
    store.get(key, content.sizeBytes() - 1, 1, last);
    if (last.size() != 1) {
      throw new IOException("the store has accepted " + key + ", but does not return all of it");
    }
  }

  /** Stores a manifest or a restore point as a new object. */
  public ObjectId write(TierState state, Consumer<BytesWriter> content) throws IOException {
    // An empty directory in place of a shared one, such as a missing mount, accepts every write.
    if (!hasNamespace(state.home().namespace())) {
      throw new IOException(
          "%s lacks this cluster's directory %s: check that every node reaches the same store"
              .formatted(state.home().url(), directory(state.home().namespace())));
    }
    ObjectId id = newId(state);
    BytesWriter out = new BytesWriter();
    out.u8(VERSION);
    id.write(out);
    content.accept(out);
    byte[] covered = out.toByteArray();
    out.fixed(checksum(covered, covered.length), Integer.BYTES);
    put(id, Content.of(out.toByteArray()));
    return id;
  }

  /** Reads and verifies an object that {@link #write} has stored. */
  public <T> T read(ObjectId id, Function<BytesReader, T> content) throws IOException {
    ByteArrayOutputStream received = new ByteArrayOutputStream();
    store.get(key(id), 0, ObjectStore.TO_END, received);
    byte[] bytes = received.toByteArray();
    int length = bytes.length - Integer.BYTES;
    if (length < 1 || ByteBuffer.wrap(bytes).getInt(length) != checksum(bytes, length)) {
      throw corrupt(id);
    }
    BytesReader in = new BytesReader(Arrays.copyOf(bytes, length), key(id));
    if (in.u8() != VERSION) {
      throw new IOException(key(id) + " was written by a newer release: upgrade this node");
    }
    if (!ObjectId.read(in).equals(id)) {
      throw corrupt(id);
    }
    return in.readFully(() -> content.apply(in));
  }

  public Manifest manifest(ObjectId id) throws IOException {
    return read(id, Manifest::read);
  }

  /**
   * Downloads a chunk with its trailer. If this fails, the target may have received wrong bytes.
   */
  public void download(Extent chunk, OutputStream target) throws IOException {
    CRC32C crc = new CRC32C();
    store.get(
        key(chunk.object()),
        chunk.position(),
        chunk.storedBytes(),
        new CheckedOutputStream(target, crc));
    if ((int) crc.getValue() != chunk.checksum()) {
      throw corrupt(chunk.object());
    }
  }

  /** Downloads the batches of a chunk that end after an offset to the heap. */
  public ByteBuffer batches(Extent chunk, long offset) throws IOException {
    ByteArrayOutputStream received = new ByteArrayOutputStream(chunk.storedBytes());
    download(chunk, received);
    ByteBuffer bytes = ByteBuffer.wrap(received.toByteArray(), 0, (int) chunk.sizeBytes());
    while (bytes.hasRemaining() && BatchLayout.lastOffset(bytes, bytes.position()) < offset) {
      bytes.position(bytes.position() + BatchLayout.sizeBytes(bytes, bytes.position()));
    }
    return bytes.slice();
  }

  /** Makes a restore point visible to a restore that has no metadata. */
  public void publish(TierState.Point point) throws IOException {
    putVerified(key(point), Content.of(Utils.utf8(Instant.ofEpochMilli(point.timeMs()) + "\n")));
  }

  /** Reverts {@link #publish}. */
  public void withdraw(TierState.Point point) throws IOException {
    store.delete(key(point));
  }

  /** Returns the published restore points of a cluster, oldest first. */
  public List<TierState.Point> points(long namespace) throws IOException {
    return store.list(directory(namespace) + "/points/").stream()
        .map(POINT::matcher)
        .filter(Matcher::matches)
        .map(name ->
            new TierState.Point(
                Long.parseLong(name.group(1)), parse(namespace, name.group(2)).orElseThrow()))
        .sorted(Comparator.comparingLong(TierState.Point::timeMs))
        .toList();
  }

  /** Returns the serial numbers of a cluster's objects in ascending order. */
  public long[] serials(long namespace) throws IOException {
    LongStream.Builder serials = LongStream.builder();
    for (String shard : shards(namespace)) {
      for (String name : store.list(shard)) {
        parse(namespace, name).ifPresent(id -> serials.add(id.serial()));
      }
    }
    return serials.build().sorted().toArray();
  }

  /** Deletes the objects of one cluster that match a filter, and returns their number. */
  public long deleteIf(long namespace, Predicate<ObjectId> isGarbage) throws IOException {
    long deleted = 0;
    for (String shard : shards(namespace)) {
      for (String name : store.list(shard)) {
        if (parse(namespace, name).filter(isGarbage).isPresent()) {
          store.delete(shard + name);
          deleted++;
        }
      }
    }
    return deleted;
  }

  private List<String> shards(long namespace) throws IOException {
    String objects = directory(namespace) + "/objects/";
    return store.list(objects).stream()
        .filter(name -> name.endsWith("/"))
        .map(objects::concat)
        .toList();
  }

  private static Optional<ObjectId> parse(long namespace, String name) {
    return Optional.of(OBJECT.matcher(name))
        .filter(Matcher::matches)
        .map(id ->
            new ObjectId(
                namespace,
                Integer.parseInt(id.group(2)),
                HexFormat.fromHexDigitsToLong(id.group(1))));
  }

  private static String name(ObjectId id) {
    return HexFormat.of().toHexDigits(id.serial()) + "-" + id.generation();
  }

  private static String key(ObjectId id) {
    return directory(id.namespace()) + "/objects/" + name(id).substring(0, 2) + "/" + name(id);
  }

  private static String key(TierState.Point point) {
    return directory(point.object().namespace())
        + "/points/"
        + point.timeMs()
        + "_"
        + name(point.object());
  }

  private static int checksum(byte[] bytes, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, length);
    return (int) crc.getValue();
  }

  private static IOException corrupt(ObjectId id) {
    return new IOException("the store returned corrupt or incomplete bytes of " + key(id));
  }
}
