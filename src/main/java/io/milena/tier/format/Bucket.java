package io.milena.tier.format;

import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import io.milena.common.OldRelease;
import io.milena.common.budget.HeapAccount;
import io.milena.metadata.image.tier.ObjectId;
import io.milena.storage.batch.BatchLayout;
import io.milena.tier.store.ArchivedObjectException;
import io.milena.tier.store.Content;
import io.milena.tier.store.ObjectStore;
import io.milena.tier.store.StoreFailures;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Names, writes and verifies the objects in a store. The methods block, and are thread-safe.
 *
 * <pre>
 * cluster-NAMESPACE/cluster-id            the cluster's ID
 * cluster-NAMESPACE/objects/SERIES/NAME   chunks, their index and a manifest, or a restore point
 * cluster-NAMESPACE/points/SERIES/NAME    the second copy of a committed restore point
 * </pre>
 *
 * <p>An index, a manifest or a restore point is a section, which consists of a version byte, the
 * identity of its object, its content and a CRC-32C.
 */
public final class Bucket {
  private static final int VERSION = 3;
  private static final int KEYS_PER_DELETE = 1_000;
  private static final int VERIFIED_BYTES_PER_REQUEST = 8 << 20;

  /** An object is only considered corrupt after this many reads, because a transfer can be, too. */
  private static final int READS_MAX = 3;

  private static final String MARKER = "/cluster-id";

  /** Release 0.3.0 had this in place of {@link #MARKER}. */
  private static final String OLD_MARKER = "owner";

  private static final Pattern DIRECTORY = Pattern.compile("cluster-([0-9a-f]{16})/?");

  /** The heap for the manifests of a bucket that no node uses, as in the command line. */
  private static final long OWN_CACHE_BYTES = 64 << 20;

  private final ObjectStore store;
  private final LongFunction<ObjectStore> storeByNamespace;
  private final LongSupplier random;
  private final ManifestCache manifests;
  private final HeapAccount heap;
  private volatile OptionalLong checkedNamespace = OptionalLong.empty();

  /** Creates an instance whose namespaces and series come from {@code random}. */
  public Bucket(ObjectStore store, LongSupplier random) {
    this(store, _ -> store, HeapAccount.of(OWN_CACHE_BYTES), random);
  }

  /**
   * Creates an instance that writes to one store, and reads each cluster's objects from its own.
   *
   * @param heap the heap for cached manifests
   */
  public Bucket(
      ObjectStore store,
      LongFunction<ObjectStore> storeByNamespace,
      HeapAccount heap,
      LongSupplier random) {
    this.manifests = new ManifestCache(heap);
    this.heap = heap;
    this.store = store;
    this.storeByNamespace = storeByNamespace;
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
    writeMarker(namespace, clusterId);
    return namespace;
  }

  /** Writes the object that shows an operator which cluster a directory belongs to. */
  public void writeMarker(long namespace, Uuid clusterId) throws IOException {
    putVerified(directory(namespace) + MARKER, Content.of(Utils.utf8(clusterId + "\n")));
  }

  /** Fails unless the store serves reads, so that another failure is specific to its object. */
  public void requireReadable(long namespace) throws IOException {
    storeByNamespace
        .apply(namespace)
        .get(directory(namespace) + MARKER, 0, 1, OutputStream.nullOutputStream());
  }

  /** Returns whether the store has the directory that {@link #createNamespace} created. */
  public boolean hasNamespace(long namespace) throws IOException {
    return !store.list(directory(namespace) + "/").isEmpty();
  }

  /** Fails unless a cluster's directory exists. Without it, no missing object proves a loss. */
  public void requireNamespace(long namespace) throws IOException {
    if (storeByNamespace.apply(namespace).list(directory(namespace) + "/").isEmpty()) {
      throw new IOException(
          "the directory %s does not exist: check that every node reaches the same store. If the directory is lost for good, create an empty object %s in its place"
              .formatted(directory(namespace), directory(namespace) + MARKER));
    }
  }

  /** Fails if a cluster's directory was written by a release whose formats are not supported. */
  public void requireSupported(long namespace) throws IOException {
    if (store.list(directory(namespace) + "/").contains(OLD_MARKER)) {
      throw new IOException(OldRelease.rejection("its directory " + directory(namespace)));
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

  /** Returns the heap for manifests, in which a task counts what it holds about many objects. */
  public HeapAccount heap() {
    return heap;
  }

  /** Returns a random number. */
  public long random() {
    return random.getAsLong();
  }

  void putVerified(String key, Content content) throws IOException {
    store.put(key, content);
    ByteArrayOutputStream last = new ByteArrayOutputStream();
    store.get(key, content.sizeBytes() - 1, 1, last);
    if (last.size() != 1) {
      throw new IOException("the store has accepted " + key + ", but does not return all of it");
    }
  }

  /** An empty directory in place of a shared one, such as a missing mount, accepts every write. */
  void requireWritable(long namespace) throws IOException {
    if (!checkedNamespace.equals(OptionalLong.of(namespace))
        || !store.isMounted(directory(namespace))) {
      requireNamespace(namespace);
      checkedNamespace = OptionalLong.of(namespace);
    }
  }

  /** Stores an object, and remembers its manifest if it has one. */
  void put(ObjectId id, Content content, @Nullable Manifest manifest) throws IOException {
    requireWritable(id.namespace());
    store.put(ObjectKeys.of(id), content);
    if (manifest != null) {
      manifests.put(id, manifest.storedIn(id));
    }
  }

  /** Encodes a section of an object whose size and digest need not be known yet. */
  static byte[] section(ObjectId id, Consumer<BytesWriter> content) {
    BytesWriter out = new BytesWriter();
    out.u8(VERSION);
    out.list(identity(id), out::number);
    content.accept(out);
    byte[] covered = out.toByteArray();
    out.fixed(checksum(covered, covered.length), Integer.BYTES);
    return out.toByteArray();
  }

  private static List<Long> identity(ObjectId id) {
    return List.of(
        id.namespace(),
        (long) id.generation(),
        id.series(),
        (long) id.leaderEpoch(),
        id.baseOffset(),
        id.endOffset());
  }

  /** Verifies and decodes the output of {@link #section}. */
  static <T> T decode(ObjectId id, byte[] bytes, Function<BytesReader, T> content)
      throws IOException {
    String key = ObjectKeys.of(id);
    int length = bytes.length - Integer.BYTES;
    if (length < 1
        || ByteBuffer.wrap(bytes).getInt(length) != checksum(bytes, length)
        || (id.indexPosition() == 0 && Content.of(bytes).shortDigest() != id.digest())) {
      throw corrupt(key);
    }
    BytesReader in = new BytesReader(Arrays.copyOf(bytes, length), key);
    if (in.u8() != VERSION) {
      throw new IOException(key + " was written by a newer release: upgrade this node");
    }
    if (!in.list(in::number).equals(identity(id))) {
      throw corrupt(key);
    }
    return in.readFully(() -> content.apply(in));
  }

  /** Reads a section from one of the keys of an object. */
  <T> T read(ObjectId id, String key, long position, long end, Function<BytesReader, T> content)
      throws IOException {
    return confirmed(() -> {
      ByteArrayOutputStream received = new ByteArrayOutputStream();
      get(id, key, position, end - position, received);
      return decode(id, received.toByteArray(), content);
    });
  }

  private void get(ObjectId id, String key, long position, long length, OutputStream target)
      throws IOException {
    try {
      storeByNamespace.apply(id.namespace()).get(key, position, length, target);
    } catch (NoSuchFileException | EOFException | ArchivedObjectException missing) {
      throw new DamagedObjectException(StoreFailures.describe(missing));
    }
  }

  private static <T> T confirmed(StoreFailures.Blocking<T> read) throws IOException {
    for (int reads = 1; ; reads++) {
      try {
        return read.run();
      } catch (DamagedObjectException damaged) {
        if (reads == READS_MAX) {
          throw damaged;
        }
      }
    }
  }

  /** Returns a manifest or a page, which is rebuilt from the other objects if it is damaged. */
  public Manifest manifest(ObjectId id) throws IOException {
    Manifest cached = manifests.get(id);
    if (cached != null) {
      return cached;
    }
    try {
      Manifest manifest = list(id, id.manifestPosition(), id.sizeBytes());
      manifests.put(id, manifest);
      return manifest;
    } catch (DamagedObjectException _) {
      requireNamespace(id.namespace());
      return ChunkSearch.rebuild(this, id);
    }
  }

  /** Reads the index or the manifest of an object. */
  Manifest list(ObjectId id, long position, long end) throws IOException {
    return read(id, ObjectKeys.of(id), position, end, Manifest::read).storedIn(id);
  }

  /**
   * Downloads a chunk with its trailer. If this fails, the target may have received wrong bytes.
   *
   * @throws DamagedObjectException if the chunk is missing or has arrived corrupt
   */
  public void download(Extent chunk, OutputStream target) throws IOException {
    String key = ObjectKeys.of(chunk.object());
    if (chunk.isLost()) {
      throw new DamagedObjectException(
          "no object has offsets %s, and %s is missing or corrupt".formatted(chunk.offsets(), key));
    }
    CRC32C crc = new CRC32C();
    get(
        chunk.object(),
        key,
        chunk.position(),
        chunk.storedBytes(),
        new CheckedOutputStream(target, crc));
    if ((int) crc.getValue() != chunk.checksum()) {
      throw corrupt(key);
    }
  }

  /** Like {@link #download}, to the heap. */
  public byte[] bytes(Extent chunk) throws IOException {
    return confirmed(() -> {
      ByteArrayOutputStream received = new ByteArrayOutputStream(Math.max(0, chunk.storedBytes()));
      download(chunk, received);
      return received.toByteArray();
    });
  }

  /** Downloads the batches of a chunk that end after an offset to the heap. */
  public ByteBuffer batches(Extent chunk, long offset) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(bytes(chunk), 0, (int) chunk.sizeBytes());
    int start = positionOf(bytes, offset);
    return bytes.slice(start, positionOf(bytes, chunk.endOffset()) - start);
  }

  private static int positionOf(ByteBuffer batches, long offset) {
    int position = 0;
    while (position < batches.limit() && BatchLayout.lastOffset(batches, position) < offset) {
      position += BatchLayout.sizeBytes(batches, position);
    }
    return position;
  }

  /** Reads a chunk, and returns whether it is unchanged. */
  public boolean isIntact(Extent chunk) throws IOException {
    return succeeds(() -> {
      download(chunk, OutputStream.nullOutputStream());
      return chunk;
    });
  }

  /** Returns whether the first byte of an object can be read. A listing includes archived ones. */
  public boolean isAvailable(ObjectId id) throws IOException {
    return succeeds(() -> {
      get(id, ObjectKeys.of(id), 0, 1, OutputStream.nullOutputStream());
      return id;
    });
  }

  /** Returns when an object was stored, in milliseconds since the epoch, unless it is missing. */
  public OptionalLong storedMs(ObjectId id) throws IOException {
    try {
      return OptionalLong.of(store.storedMs(ObjectKeys.of(id)));
    } catch (NoSuchFileException _) {
      return OptionalLong.empty();
    }
  }

  /** Reads a whole object, and returns whether it is unchanged. */
  public boolean isIntact(ObjectId id) throws IOException {
    String key = ObjectKeys.of(id);
    return succeeds(() -> {
      MessageDigest digest = Content.newDigest();
      for (long at = 0; at < id.sizeBytes(); at += VERIFIED_BYTES_PER_REQUEST) {
        get(
            id,
            key,
            at,
            Math.min(VERIFIED_BYTES_PER_REQUEST, id.sizeBytes() - at),
            new DigestOutputStream(OutputStream.nullOutputStream(), digest));
      }
      if (ByteBuffer.wrap(digest.digest()).getLong() != id.digest()) {
        throw corrupt(key);
      }
      return id;
    });
  }

  private static boolean succeeds(StoreFailures.Blocking<?> read) throws IOException {
    try {
      var _ = confirmed(read);
      return true;
    } catch (DamagedObjectException _) {
      return false;
    }
  }

  /** An object as a listing shows it. It is whole if it has the right size and is not temporary. */
  public record Listed(ObjectId id, boolean isWhole) {}

  /** Lists the objects of one series. */
  public List<Listed> series(long namespace, long series) throws IOException {
    return listAll(namespace, ObjectKeys.series(namespace, series));
  }

  /** Passes each object of one series to an action, one page at a time. */
  public void forEachOfSeries(long namespace, long series, Consumer<Listed> action)
      throws IOException {
    forEach(namespace, ObjectKeys.series(namespace, series), action);
  }

  List<Listed> listAll(long namespace, String directory) throws IOException {
    List<Listed> all = new ArrayList<>();
    forEach(namespace, directory, all::add);
    return all;
  }

  /** Lists the objects of a cluster, one page at a time. */
  public void forEach(long namespace, Consumer<Listed> action) throws IOException {
    forEach(namespace, ObjectKeys.objects(namespace), action);
  }

  private void forEach(long namespace, String directory, Consumer<Listed> action)
      throws IOException {
    var _ =
        deleteIf(
            namespace,
            directory,
            listed -> {
              action.accept(listed);
              return false;
            });
  }

  /**
   * Passes each object of a cluster to a filter, deletes those that match, and returns their
   * number. If the store rejects a deletion, this fails only after it has tried all others.
   */
  public long deleteIf(long namespace, Predicate<Listed> isGarbage) throws IOException {
    return deleteIf(namespace, ObjectKeys.objects(namespace), isGarbage);
  }

  long deleteIf(long namespace, String directory, Predicate<Listed> isGarbage) throws IOException {
    long deleted = 0;
    IOException rejection = null;
    String token = null;
    do {
      ObjectStore.Page page = storeByNamespace.apply(namespace).list(directory, true, token);
      List<String> garbage = new ArrayList<>();
      page.sizes()
          .forEach((name, size) -> {
            ObjectId id = ObjectKeys.parse(namespace, directory + name);
            if (id != null
                && isGarbage.test(
                    new Listed(id, size == id.sizeBytes() && !name.endsWith(".tmp")))) {
              garbage.add(directory + name);
            }
          });
      for (int from = 0; from < garbage.size(); from += KEYS_PER_DELETE) {
        IOException failure =
            delete(
                namespace, garbage.subList(from, Math.min(garbage.size(), from + KEYS_PER_DELETE)));
        rejection = rejection == null ? failure : rejection;
      }
      deleted += garbage.size();
      token = page.next();
    } while (token != null);
    if (rejection != null) {
      throw rejection;
    }
    return deleted;
  }

  /** Returns the rejection of a key, or null. It throws only if the whole store fails. */
  private @Nullable IOException delete(long namespace, List<String> keys) throws IOException {
    IOException rejection = null;
    try {
      store.deleteAll(keys);
    } catch (IOException _) {
      // The store may not support that request, or may have locked one of the objects.
      for (String key : keys) {
        try {
          store.delete(key);
        } catch (IOException failure) {
          requireNamespace(namespace);
          rejection =
              new IOException(
                  "%s cannot be deleted: %s".formatted(key, StoreFailures.describe(failure)),
                  failure);
        }
      }
    }
    return rejection;
  }

  private static int checksum(byte[] bytes, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, length);
    return (int) crc.getValue();
  }

  private static IOException corrupt(String key) {
    return new DamagedObjectException("the store returned corrupt or incomplete bytes of " + key);
  }
}
