package io.milena.tier.store;

import io.milena.common.threads.Threads;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.metrics.CoreMetric;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.core.sync.ResponseTransformer;
import software.amazon.awssdk.http.HttpStatusCode;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.metrics.MetricCollection;
import software.amazon.awssdk.metrics.MetricPublisher;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.LegacyMd5Plugin;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import software.amazon.awssdk.services.s3.model.PutObjectResponse;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * An S3 bucket, with the credentials and the region of the AWS SDK's default chains. No other class
 * refers to the SDK, so only a node with such a bucket loads it.
 */
final class S3Store implements ObjectStore {
  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(10);

  /** The deadline of a call with its retries. An upload gets a second more for each of the next. */
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);

  private static final int UPLOAD_BYTES_PER_SECOND_MIN = 256 * 1024;
  private static final int RANGE_NOT_SATISFIABLE = 416;

  /** The start of a provider's failure in the message of the credentials chain. */
  private static final Pattern PROVIDER =
      Pattern.compile("(?: : \\[|, )\\w+CredentialsProvider\\((?:(?!CredentialsProvider).)*?\\): ");

  private static final Pattern NOT_CONFIGURED =
      Pattern.compile(
          "from system settings|AWS_WEB_IDENTITY_TOKEN_FILE|contained no credentials for profile"
              + " 'default'|neither AWS_CONTAINER|credentials from IMDS|IMDS credentials have been"
              + " disabled");

  private final String bucket;
  private final String prefix;
  private final LongAdder retries = new LongAdder();
  private final AtomicReference<@Nullable String> expiration = new AtomicReference<>();
  private final @Nullable S3Endpoint endpoint;

  private final LongFunction<Duration> timeoutByUploadSize;
  private final Executor readers = Executors.newCachedThreadPool(Threads.numbered("tier-content"));

  /** Created by the first call, because that takes seconds. Guarded by this. */
  private @Nullable S3Client client;

  S3Store(
      String bucket,
      String prefix,
      @Nullable S3Endpoint endpoint,
      LongFunction<Duration> timeoutByUploadSize) {
    this.bucket = bucket;
    this.prefix = prefix;
    this.endpoint = endpoint;
    this.timeoutByUploadSize = timeoutByUploadSize;
  }

  static ObjectStore open(String bucket, String prefix, @Nullable String endpoint) {
    return new S3Store(
        bucket,
        prefix,
        endpoint == null ? null : S3Endpoint.parse(endpoint),
        bytes -> CALL_TIMEOUT.plusSeconds(bytes / UPLOAD_BYTES_PER_SECOND_MIN));
  }

  private synchronized S3Client client() {
    if (client == null) {
      // Other stores reject the SDK's default checksums and its chunked encoding.
      S3ClientBuilder builder =
          S3Client.builder()
              .httpClientBuilder(
                  UrlConnectionHttpClient.builder()
                      .connectionTimeout(IDLE_TIMEOUT)
                      .socketTimeout(IDLE_TIMEOUT))
              .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
              .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
              .serviceConfiguration(service -> service.chunkedEncodingEnabled(false))
              .overrideConfiguration(all ->
                  all.apiCallTimeout(timeoutByUploadSize.apply(0))
                      .addMetricPublisher(new RetryCounter()));
      if (endpoint == null) {
        // A restore reads a bucket in the lost region, and writes to another one.
        builder.crossRegionAccessEnabled(true);
      } else {
        builder
            .endpointOverride(endpoint.server())
            .forcePathStyle(endpoint.isPathStyle())
            .region(Region.of(endpoint.region()))
            .addPlugin(LegacyMd5Plugin.create()); // Older stores require it for bulk deletions.
      }
      client = builder.build();
    }
    return client;
  }

  /**
   * At the deadline, the SDK interrupts the thread that sends the request. That must be a virtual
   * thread, because nothing else ends a blocked write to a TLS socket. It must not read the
   * content, because an interrupt closes a segment's channel for all its users.
   */
  @Override
  public void put(String key, Content content) throws IOException {
    try {
      var _ =
          StoreFailures.runOn(
              Threads.perTask("tier-content"),
              () -> {
                sendUntilInterrupted(key, content);
                return key;
              });
    } catch (IOException failure) {
      // HttpURLConnection loses a response that precedes the end of the request. A request without
      // a body reveals a wrong bucket or wrong credentials.
      if (StoreFailures.describe(failure).contains("Error writing request body")) {
        retries.increment();
        var _ = list(key + "/");
      }
      throw failure;
    }
  }

  /**
   * The JDK closes an interrupted TLS socket by writing an alert, which is interrupted too. If the
   * send buffer is full, that recurses until the stack overflows, and only then closes the socket.
   */
  private void sendUntilInterrupted(String key, Content content) throws IOException {
    try {
      send(key, content);
    } catch (StackOverflowError overflow) {
      throw new StoreUnavailableException(
          "the store has not read the upload within its timeout", overflow);
    }
  }

  private void send(String key, Content content) throws IOException {
    Duration timeout = timeoutByUploadSize.apply(content.sizeBytes());
    PutObjectResponse response =
        call(
            key,
            s3 ->
                s3.putObject(
                    put ->
                        put.bucket(bucket)
                            .key(prefix + key)
                            .contentMD5(content.md5())
                            .overrideConfiguration(call -> call.apiCallTimeout(timeout)),
                    RequestBody.fromContentProvider(
                        () -> content.open(readers),
                        content.sizeBytes(),
                        "application/octet-stream")));
    if (response.expiration() != null) {
      expiration.set(response.expiration());
    }
  }

  @Override
  public Optional<String> takeExpiration() {
    return Optional.ofNullable(expiration.getAndSet(null));
  }

  @Override
  public void get(String key, long position, long length, OutputStream target) throws IOException {
    String range =
        "bytes=" + position + "-" + (length == TO_END ? "" : Long.toString(position + length - 1));
    call(
        key,
        s3 ->
            s3.getObject(
                get -> get.bucket(bucket).key(prefix + key).range(range),
                ResponseTransformer.toOutputStream(target)));
  }

  @Override
  public long storedMs(String key) throws IOException {
    return call(key, s3 -> s3.headObject(head -> head.bucket(bucket).key(prefix + key)))
        .lastModified()
        .toEpochMilli();
  }

  @Override
  public Page list(String directory, boolean isRecursive, @Nullable String token)
      throws IOException {
    String start = prefix + directory;
    ListObjectsV2Response page =
        call(
            directory,
            s3 ->
                s3.listObjectsV2(list ->
                    list.bucket(bucket)
                        .prefix(start)
                        .delimiter(isRecursive ? null : "/")
                        .continuationToken(token)));
    SortedMap<String, Long> sizes = new TreeMap<>();
    page.commonPrefixes().forEach(each -> sizes.put(each.prefix().substring(start.length()), 0L));
    page.contents().forEach(each -> sizes.put(each.key().substring(start.length()), each.size()));
    return new Page(
        sizes, Boolean.TRUE.equals(page.isTruncated()) ? page.nextContinuationToken() : null);
  }

  @Override
  public void deleteAll(List<String> keys) throws IOException {
    List<ObjectIdentifier> objects =
        keys.stream().map(key -> ObjectIdentifier.builder().key(prefix + key).build()).toList();
    var errors =
        call(
                "",
                s3 ->
                    s3.deleteObjects(request ->
                        request.bucket(bucket).delete(all -> all.objects(objects).quiet(true))))
            .errors();
    if (!errors.isEmpty()) {
      throw new IOException("the store has not deleted " + errors.getFirst());
    }
  }

  @Override
  public long retries() {
    return retries.sum();
  }

  private final class RetryCounter implements MetricPublisher {
    @Override
    public void publish(MetricCollection call) {
      call.metricValues(CoreMetric.RETRY_COUNT).forEach(retries::add);
    }

    @Override
    public void close() {}
  }

  @Override
  public void delete(String key) throws IOException {
    call(key, s3 -> s3.deleteObject(delete -> delete.bucket(bucket).key(prefix + key)));
  }

  private <T> T call(String key, Function<S3Client, T> request) throws IOException {
    try {
      return request.apply(client());
    } catch (NoSuchKeyException _) {
      throw new NoSuchFileException("s3://" + bucket + "/" + prefix + key);
    } catch (S3Exception rejected) {
      if (rejected.statusCode() == RANGE_NOT_SATISFIABLE) {
        throw new EOFException(key + " is truncated");
      }
      AwsErrorDetails error = rejected.awsErrorDetails();
      if ("InvalidObjectState".equals(error.errorCode())) {
        throw new ArchivedObjectException("s3://" + bucket + "/" + prefix + key);
      }
      String message =
          "the store responded with "
              + rejected.statusCode()
              + (error.errorCode() == null
                  ? ""
                  : " " + error.errorCode() + ": " + error.errorMessage());
      throw rejected.isThrottlingException()
              || "RequestTimeout".equals(error.errorCode())
              || rejected.statusCode() >= HttpStatusCode.INTERNAL_SERVER_ERROR
          ? new StoreUnavailableException(message, rejected)
          : new IOException(message, rejected);
    } catch (SdkException | UncheckedIOException failure) {
      throw new StoreUnavailableException(describe(String.valueOf(failure.getMessage())), failure);
    }
  }

  /** Reduces the SDK's messages that list every provider of a chain to those that were set up. */
  private static String describe(String message) {
    if (message.startsWith("Unable to load credentials")) {
      String failures =
          PROVIDER
              .splitAsStream(
                  message.substring(0, message.length() - (message.endsWith("]") ? 1 : 0)))
              .skip(1)
              .filter(failure -> !NOT_CONFIGURED.matcher(failure).find())
              .collect(Collectors.joining("; "));
      return failures.isEmpty()
          ? "no credentials were found: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or use a"
              + " profile or a role"
          : "the profile or role gave no credentials: " + failures;
    }
    return message.startsWith("Unable to load region")
        ? "no region was found: set AWS_REGION, or milena.tier.endpoint for a store other than AWS"
        : message;
  }

  @Override
  public synchronized void close() {
    if (client != null) {
      client.close();
    }
  }
}
