package io.milena.log.segment;

import io.milena.files.OpenFiles;
import io.milena.files.RestingFile;
import io.milena.log.batch.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One segment: a log file, its offset index and its time index.
 *
 * <p>The owner of the log appends and truncates; one other thread may flush; any thread reads what
 * a published view says is there. The log file is open only while it is used, and what is read of
 * the indexes goes with it. What the owner adds to the index stays on the heap until a flush, roll
 * or close writes the index files: they matter only for what lies below the recovery point, all
 * else is scanned again after a crash.
 */
public final class Segment {

  private static final Logger LOG = LoggerFactory.getLogger(Segment.class);

  private static final String[] INDEXES = {LogFiles.OFFSET_INDEX, LogFiles.TIME_INDEX};

  private volatile Path directory;
  private final long baseOffset;

  // What most segments never need is made when it is: a race of readers costs one of them a scan.
  private volatile @Nullable PositionHints hints;
  private volatile @Nullable SoundBytes soundBytes;
  private volatile @Nullable RestingFile channel;

  private volatile int sizeBytes;

  /** What has been read of the index files, until the log file rests. */
  private volatile @Nullable Indexes read;

  // What the owner has added entries to; null where the files have them all.
  private volatile @Nullable SegmentIndex offsetIndex;
  private volatile @Nullable SegmentIndex timeIndex;
  private volatile @Nullable TransactionIndex transactions;
  private volatile boolean sealed;
  private volatile boolean isDisposed;
  private final long fileId;

  /** Added to the names of the files. */
  private volatile String suffix = "";

  // The owner's alone:
  private int bytesSinceIndexEntry;
  private long maxTimestamp = Long.MIN_VALUE;
  private long offsetOfMaxTimestamp;
  private long firstTimestamp = Long.MIN_VALUE;
  private long createdMs;

  // Guarded by this:
  private boolean indexesDirty;
  private boolean toldOfDamage;

  /** How often the index files have been written: what was read before that is of no use. */
  private volatile int written;

  private record Indexes(int written, SegmentIndex offsets, SegmentIndex times) {}

  private Segment(Path directory, long baseOffset, long fileId, int sizeBytes, long createdMs) {
    this.directory = directory;
    this.fileId = fileId;
    this.baseOffset = baseOffset;
    this.sizeBytes = sizeBytes;
    this.createdMs = createdMs;
    this.offsetOfMaxTimestamp = baseOffset;
  }

  /** A new, empty segment; the log file is made, the indexes are not until they have an entry. */
  public static Segment create(Path directory, long baseOffset, long nowMs) throws IOException {
    Path file = LogFiles.file(directory, baseOffset, LogFiles.LOG);
    FileChannel.open(
            file,
            StandardOpenOption.CREATE,
            StandardOpenOption.WRITE,
            StandardOpenOption.TRUNCATE_EXISTING)
        .close();
    for (String index : INDEXES) {
      Path leftover = LogFiles.file(directory, baseOffset, index);
      if (Files.exists(
          leftover)) { // the exception that tells it otherwise costs more than the file
        Files.delete(leftover);
      }
    }
    Segment segment = new Segment(directory, baseOffset, LogFiles.attributes(file).id(), 0, nowMs);
    segment.resetIndexes();
    return segment;
  }

  /** A segment that is there already, its size taken from the file; nothing is read. */
  public static Segment existing(Path directory, long baseOffset) throws IOException {
    Path file = LogFiles.file(directory, baseOffset, LogFiles.LOG);
    LogFiles.Attributes found = LogFiles.attributes(file);
    long size = found.sizeBytes();
    if (size > Integer.MAX_VALUE) {
      throw new IOException(file + " is " + size + " bytes long, more than a segment can be");
    }
    Segment segment =
        new Segment(directory, baseOffset, found.id(), (int) size, found.modifiedMs());
    segment.sealed = true;
    return segment;
  }

  public long baseOffset() {
    return baseOffset;
  }

  public int sizeBytes() {
    return sizeBytes;
  }

  /** Tells this file from one that compaction puts in its place. */
  public long fileId() {
    return fileId;
  }

  public PositionHints hints() {
    PositionHints present = hints;
    if (present == null) {
      present = new PositionHints();
      hints = present;
    }
    return present;
  }

  SoundBytes soundBytes() {
    SoundBytes present = soundBytes;
    if (present == null) {
      present = new SoundBytes();
      soundBytes = present;
    }
    return present;
  }

  public Path file() {
    return LogFiles.file(directory, baseOffset, LogFiles.LOG);
  }

  /** The log file, which is opened when it is used; positions are absolute. */
  public RestingFile channel() {
    RestingFile present = channel;
    return present != null ? present : firstChannel();
  }

  private synchronized RestingFile firstChannel() {
    RestingFile present = channel;
    if (present == null) {
      present = OpenFiles.ofProcess().file(new LogFile());
      channel = present;
    }
    return present;
  }

  private final class LogFile implements RestingFile.Source {
    @Override
    public FileChannel open() throws IOException {
      Path file = path(LogFiles.LOG);
      FileChannel open;
      try {
        open = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE);
      } catch (NoSuchFileException e) {
        throw new FileGoneException(file);
      }
      if (!LogFiles.has(file, fileId)) {
        open.close();
        throw new FileGoneException(file);
      }
      return open;
    }

    @Override
    public void onRest() {
      read = null;
    }
  }

  /**
   * Makes sure that the log file is at its place: what is written to one that somebody has removed
   * goes with it. One look at the directory; reads nothing.
   *
   * @throws FileGoneException when it is not, or another file is there
   */
  public synchronized void checkInPlace() throws IOException {
    Path file = path(LogFiles.LOG);
    if (!isDisposed && !LogFiles.has(file, fileId)) {
      throw new FileGoneException(file);
    }
  }

  public SegmentIndex offsetIndex() throws IOException {
    SegmentIndex index = offsetIndex;
    return index != null ? index : read().offsets();
  }

  /** Returns the offset index if using it needs neither a read nor a page fault, and else null. */
  public @Nullable SegmentIndex offsetIndexIfInHeap() {
    SegmentIndex index = offsetIndex;
    Indexes loaded = read;
    if (index == null && loaded != null && loaded.written == written) {
      index = loaded.offsets();
    }
    return index == null || index.buffer().isDirect() ? null : index;
  }

  public SegmentIndex timeIndex() throws IOException {
    SegmentIndex index = timeIndex;
    return index != null ? index : read().times();
  }

  /** Whether the entries in both index files can be; a damaged index shows as an empty one else. */
  public boolean hasSoundIndexes() throws IOException {
    return SegmentIndex.read(SegmentIndex.Kind.OFFSET, path(LogFiles.OFFSET_INDEX)).fault() == null
        && SegmentIndex.read(SegmentIndex.Kind.TIME, path(LogFiles.TIME_INDEX)).fault() == null;
  }

  private Indexes read() throws IOException {
    Indexes present = read;
    int now = written;
    if (present == null || present.written != now) {
      present =
          new Indexes(
              now,
              read(SegmentIndex.Kind.OFFSET, path(LogFiles.OFFSET_INDEX)),
              read(SegmentIndex.Kind.TIME, path(LogFiles.TIME_INDEX)));
      read = present;
      // They go when the log file rests, so it must have been open.
      channel().size();
    }
    return present;
  }

  private SegmentIndex read(SegmentIndex.Kind kind, Path file) throws IOException {
    SegmentIndex index;
    try {
      index = SegmentIndex.read(kind, file);
    } catch (NoSuchFileException e) {
      return SegmentIndex.empty(kind);
    }
    String fault = index.fault();
    if (fault == null) {
      return index;
    }
    if (!toldOfDamage) {
      toldOfDamage = true;
      LOG.warn(
          "{} is damaged ({}): reading goes on without it, and takes longer. To have it built"
              + " anew stop the node and run 'milena log repair' for this partition",
          file,
          fault);
    }
    return SegmentIndex.empty(kind);
  }

  /** The aborted transactions whose markers lie here, or null when there is none. */
  public @Nullable TransactionIndex transactions() {
    return transactions;
  }

  /** Opens the transaction index if its file exists. */
  public void openTransactions() throws IOException {
    Path file = path(LogFiles.TRANSACTION_INDEX);
    if (Files.exists(file)) {
      transactions = TransactionIndex.open(file, baseOffset);
    }
  }

  /** The offset index of a segment that is being appended to. */
  public SegmentIndex heapOffsetIndex() {
    SegmentIndex index = offsetIndex;
    return index == null ? SegmentIndex.empty(SegmentIndex.Kind.OFFSET) : index;
  }

  /** The time index of a segment that is being appended to. */
  public SegmentIndex heapTimeIndex() {
    SegmentIndex index = timeIndex;
    return index == null ? SegmentIndex.empty(SegmentIndex.Kind.TIME) : index;
  }

  // ---- written by the owner

  /** Adds an aborted transaction whose marker has been appended here. */
  public void addAborted(TransactionIndex.Entry entry) throws IOException {
    TransactionIndex index = transactions;
    if (index == null) {
      index = TransactionIndex.open(path(LogFiles.TRANSACTION_INDEX), baseOffset);
      transactions = index;
    }
    index.append(entry);
  }

  /** Writes whole batches at the end of the file; the caller accounts for them with noteBatch. */
  public void write(ByteBuffer bytes) throws IOException {
    FileChannel target = channel();
    long position = sizeBytes;
    while (bytes.hasRemaining()) {
      position += target.write(bytes, position);
    }
  }

  /** Cuts off what a failed write may have left behind the end. */
  public void discardPartialWrite() throws IOException {
    channel().truncate(sizeBytes);
  }

  /** Accounts for a batch that has been written at the end, and indexes it where one is due. */
  public void noteBatch(BatchHeader batch, int indexIntervalBytes) throws IOException {
    if (firstTimestamp == Long.MIN_VALUE) {
      firstTimestamp = batch.maxTimestamp();
    }
    if (batch.maxTimestamp() > maxTimestamp) {
      maxTimestamp = batch.maxTimestamp();
      offsetOfMaxTimestamp = batch.lastOffset();
    }
    if (bytesSinceIndexEntry > indexIntervalBytes) {
      addIndexEntry(batch.lastOffset());
      bytesSinceIndexEntry = 0;
    }
    bytesSinceIndexEntry += batch.sizeBytes();
    int before = sizeBytes; // Volatile for readers; only the owner writes it.
    sizeBytes = before + batch.sizeBytes();
  }

  private synchronized void addIndexEntry(long lastOffset) throws IOException {
    offsetIndex = offsetIndex().withOffset((int) (lastOffset - baseOffset), sizeBytes);
    indexesDirty = true;
    addTimeEntry();
  }

  /** Adds the largest timestamp so far unless the time index has it; timestamps there only grow. */
  private synchronized void addTimeEntry() throws IOException {
    SegmentIndex times = timeIndex();
    if (maxTimestamp >= 0
        && (times.count() == 0 || maxTimestamp > times.timestamp(times.count() - 1))) {
      timeIndex = times.withTimestamp(maxTimestamp, (int) (offsetOfMaxTimestamp - baseOffset));
      indexesDirty = true;
    }
  }

  /** No more appends: the time index gets its last entry; a flush will write the indexes. */
  public void seal() throws IOException {
    addTimeEntry();
    sealed = true;
  }

  /** Takes up appending again, after opening or truncating: the index goes onto the heap. */
  public synchronized void unseal(SegmentIndex offsets, SegmentIndex times) {
    offsetIndex = offsets;
    timeIndex = times;
    sealed = false;
  }

  /** Forgets both indexes, to build them anew with noteBatch. */
  synchronized void resetIndexes() {
    offsetIndex = SegmentIndex.empty(SegmentIndex.Kind.OFFSET);
    timeIndex = SegmentIndex.empty(SegmentIndex.Kind.TIME);
    bytesSinceIndexEntry = 0;
    maxTimestamp = Long.MIN_VALUE;
    offsetOfMaxTimestamp = baseOffset;
    firstTimestamp = Long.MIN_VALUE;
    indexesDirty = true;
  }

  /** Forgets the contents, to account for them anew with noteBatch. */
  public void rewind() throws IOException {
    TransactionIndex aborted = transactions;
    if (aborted != null) {
      aborted.truncateTo(baseOffset);
    }
    resetSize();
  }

  /** Forgets size and indexes, to account for the batches anew with noteBatch. */
  public void resetSize() {
    sizeBytes = 0;
    forgetPositions();
    resetIndexes();
  }

  private void forgetPositions() {
    hints().clear();
    soundBytes().clear();
  }

  /** Cuts the file to the size accounted for. */
  public void trimFile() throws IOException {
    channel().truncate(sizeBytes);
  }

  /**
   * Cuts everything from a batch on. Index entries of what is cut go; views published earlier keep
   * theirs.
   *
   * @param position where that batch begins
   * @param offset its base offset
   */
  public synchronized void truncate(int position, long offset) throws IOException {
    rewindTo(position, offset);
    channel().truncate(position);
  }

  /** Forgets everything from a batch on, to account for it anew with noteBatch. */
  public synchronized void rewindTo(int position, long offset) throws IOException {
    SegmentIndex offsets = offsetIndex();
    SegmentIndex times = timeIndex();
    int keptOffsets = offsets.floorByOffset(offset - 1 - baseOffset) + 1;
    int keptTimes = times.count();
    while (keptTimes > 0 && times.relativeOffset(keptTimes - 1) >= offset - baseOffset) {
      keptTimes--;
    }
    SegmentIndex newOffsets = offsets.truncated(keptOffsets);
    SegmentIndex newTimes = times.truncated(keptTimes);
    forgetPositions();
    sizeBytes = position;
    TransactionIndex aborted = transactions;
    if (aborted != null) {
      aborted.truncateTo(offset);
    }
    unseal(newOffsets, newTimes);
    indexesDirty = true;
    restoreCounters();
  }

  /**
   * Works out what the owner keeps besides the indexes (largest timestamp, bytes since the last
   * entry) from the indexes and the headers after their last entries.
   *
   * @return offset after the last batch, or the base offset of an empty segment
   */
  public long restoreCounters() throws IOException {
    SegmentIndex offsets = offsetIndex();
    SegmentIndex times = timeIndex();
    maxTimestamp = times.count() == 0 ? Long.MIN_VALUE : times.timestamp(times.count() - 1);
    offsetOfMaxTimestamp =
        baseOffset + (times.count() == 0 ? 0 : times.relativeOffset(times.count() - 1));
    firstTimestamp = Long.MIN_VALUE;
    bytesSinceIndexEntry = 0;
    if (sizeBytes == 0) {
      return baseOffset;
    }
    int from = offsets.count() == 0 ? 0 : offsets.position(offsets.count() - 1);
    long nextOffset = baseOffset;
    BatchScanner scanner = BatchScanner.headers(channel(), from, sizeBytes);
    for (BatchHeader batch = scanner.next(); batch != null; batch = scanner.next()) {
      if (batch.maxTimestamp() > maxTimestamp) {
        maxTimestamp = batch.maxTimestamp();
        offsetOfMaxTimestamp = batch.lastOffset();
      }
      bytesSinceIndexEntry += batch.sizeBytes();
      nextOffset = batch.nextOffset();
    }
    if (scanner.fault() != null) {
      throw new DamagedRecordsException(this, scanner.fault());
    }
    return nextOffset;
  }

  /** The first batch's timestamp, from which {@code segment.ms} counts; min value when empty. */
  public long firstTimestamp() throws IOException {
    if (firstTimestamp == Long.MIN_VALUE && sizeBytes > 0) {
      BatchHeader first = BatchScanner.headers(channel(), 0, sizeBytes).next();
      firstTimestamp = first == null ? Long.MIN_VALUE : first.maxTimestamp();
    }
    return firstTimestamp;
  }

  public long createdMs() {
    return createdMs;
  }

  /** Largest timestamp so far of a segment being appended to; min value when there is none. */
  public long maxTimestampSoFar() {
    return maxTimestamp;
  }

  long offsetOfMaxTimestampSoFar() {
    return offsetOfMaxTimestamp;
  }

  /** Largest timestamp of a sealed segment; of its file where no record has one. */
  public long largestTimestamp() throws IOException {
    if (maxTimestamp < 0 && sealed) {
      SegmentIndex times = timeIndex();
      maxTimestamp = times.count() == 0 ? maxTimestamp : times.timestamp(times.count() - 1);
    }
    return maxTimestamp >= 0
        ? maxTimestamp
        : Files.getLastModifiedTime(path(LogFiles.LOG)).toMillis();
  }

  // ---- flushing, closing, deleting

  /**
   * Forces the log file, and once sealed the indexes: a crash has the active segment scanned
   * anyway. May run beside appends.
   *
   * @throws FileGoneException when what has been forced is no longer in the directory
   */
  public void flush() throws IOException {
    boolean withIndexes = sealed;
    FileChannel forced = channel();
    try {
      forced.force(false);
    } catch (IOException e) {
      if (isDisposed) {
        // Retention was quicker: there is nothing left to keep.
        return;
      }
      throw ForceFailedException.of(file(), e);
    }
    checkInPlace();
    if (withIndexes) {
      TransactionIndex aborted = transactions;
      if (aborted != null) {
        aborted.flush();
      }
      writeIndexes(true);
    }
  }

  /**
   * Writes the index files when they are behind; a sealed segment's leave the heap. An empty
   * segment needs none, and there are thousands of them.
   */
  public synchronized void writeIndexes(boolean force) throws IOException {
    if (indexesDirty
        && !isDisposed
        && (sizeBytes > 0 || Files.exists(path(LogFiles.OFFSET_INDEX)))) {
      offsetIndex().writeTo(path(LogFiles.OFFSET_INDEX), force);
      timeIndex().writeTo(path(LogFiles.TIME_INDEX), force);
      indexesDirty = false;
      written++; // guarded by this
      if (sealed) {
        offsetIndex = null;
        timeIndex = null;
      }
    }
  }

  /** Writes the indexes and closes the file. */
  public void close() throws IOException {
    addTimeEntry();
    writeIndexes(true);
    closeQuietly();
  }

  /** Closes what is open, for files that are about to be deleted. */
  public void closeQuietly() throws IOException {
    TransactionIndex aborted = transactions;
    if (aborted != null) {
      aborted.close();
    }
    FileChannel open = channel;
    if (open != null) {
      open.close();
    }
  }

  /** The directory has got another name. */
  public void movedTo(Path newDirectory) {
    directory = newDirectory;
  }

  /**
   * The log goes on with other files: nobody looks for these in the directory any more, nor writes
   * their indexes. Readers of earlier views go on.
   */
  public synchronized void retire() {
    isDisposed = true;
  }

  /** Renames every file of the segment; readers of earlier views go on with what is open. */
  public synchronized void rename(String newSuffix) throws IOException {
    channel()
        .undisturbed(() -> {
          renameFiles(newSuffix);
          suffix = newSuffix;
        });
  }

  private void renameFiles(String newSuffix) throws IOException {
    TransactionIndex aborted = transactions;
    if (aborted != null) {
      aborted.renameTo(
          LogFiles.file(directory, baseOffset, LogFiles.TRANSACTION_INDEX + newSuffix));
    }
    for (String kind : new String[] {LogFiles.LOG, LogFiles.OFFSET_INDEX, LogFiles.TIME_INDEX}) {
      Path from = path(kind);
      if (Files.exists(from)) {
        Files.move(
            from,
            LogFiles.file(directory, baseOffset, kind + newSuffix),
            StandardCopyOption.ATOMIC_MOVE,
            StandardCopyOption.REPLACE_EXISTING);
      }
    }
  }

  /** Removes the files and closes the channel: readers of earlier views fail from now on. */
  public synchronized void dispose() throws IOException {
    isDisposed = true;
    TransactionIndex aborted = transactions;
    if (aborted != null) {
      aborted.delete();
    }
    for (String kind : new String[] {LogFiles.LOG, LogFiles.OFFSET_INDEX, LogFiles.TIME_INDEX}) {
      Files.deleteIfExists(path(kind));
    }
    channel().close();
  }

  private Path path(String kind) {
    return LogFiles.file(directory, baseOffset, kind + suffix);
  }

  @Override
  public String toString() {
    return file().toString();
  }
}
