// The least work with which a server can run the busy workloads. Usage: floor PORT [FOLLOWER_PORT...], in a directory for its files.
//
// One thread serves one version of each Kafka API that the clients need. It verifies the checksum of a produced batch and writes the batch
// to a file. It sends batches with sendfile, and first verifies those that are older than TRUSTED_MS, once and without copying them.
// An offset commit is appended to a file as it is. There is no recovery, idempotence or validation of records.
// Requests that write are forwarded to the followers, which run the same program, and are acknowledged when those have responded.
// The program trusts its clients: it listens only on the loopback interface, and a request must name at most one topic.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <err.h>
#include <fcntl.h>
#include <isa-l/crc.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/queue.h>
#include <sys/sendfile.h>
#include <time.h>
#include <unistd.h>

#define TRUSTED_MS 5000
#define TIMER_MS 100
#define EVENTS_MAX 256
#define FOLLOWERS_MAX 2
#define BUFFER_BYTES (16 << 20)
#define READ_BYTES (256 << 10)
#define COPIED_BYTES_MAX 4096  // copying this much is cheaper than two more system calls
#define LOG_BYTES_MAX (4LL << 30)

enum { PRODUCE = 0, FETCH = 1, METADATA = 3, OFFSET_COMMIT = 8, FIND_COORDINATOR = 10, API_VERSIONS = 18, CREATE_TOPICS = 19,
       DELETE_TOPICS = 20, INIT_PRODUCER_ID = 22 };
enum { NONE = 0, UNKNOWN_TOPIC = 3, UNSUPPORTED_VERSION = 35 };
enum { CRC_AT = 17, ATTRIBUTES_AT = 21, RECORD_COUNT_AT = 57 };  // positions in a batch
static const int VERSIONS[][2] = {{PRODUCE, 3}, {FETCH, 4}, {METADATA, 4}, {OFFSET_COMMIT, 5}, {FIND_COORDINATOR, 0}, {API_VERSIONS, 0},
                                  {CREATE_TOPICS, 4}, {DELETE_TOPICS, 1}, {INIT_PRODUCER_ID, 0}};

struct batch { int64_t offset, position, size, trusted_until_ms; };
struct log { int file, count; uint8_t *mapped; struct batch *batches; int64_t end_offset, size; };
struct topic { LIST_ENTRY(topic) link; char *name; int partitions; struct log logs[]; };
struct connection {
  LIST_ENTRY(connection) link;
  int socket;
  int64_t deadline_ms;  // of the Fetch request at the start of the input, or 0 if none is waiting
  size_t length;
  uint8_t input[BUFFER_BYTES];
};
struct transfer { uint8_t *after; int file; off_t position, end; };  // a part of a file that follows a part of the output

static LIST_HEAD(, topic) topics;
static LIST_HEAD(, connection) connections;
static uint8_t output[BUFFER_BYTES], *in, *out = output;
static struct transfer transfers[1 << 16];
static int port, commits, transfer_count, followers[FOLLOWERS_MAX], follower_count;
static int64_t now_ms, transferred_bytes;
static bool has_appended;

static long check(long result, const char *action) {
  if (result < 0) err(1, "%s", action);
  return result;
}

static int64_t load(const uint8_t *at, int bytes) {
  uint64_t value = 0;
  memcpy(&value, at, bytes);
  return (int64_t) be64toh(value) >> (64 - 8 * bytes);
}

static void store(uint8_t *at, int bytes, uint64_t value) {
  value = htobe64(value << (64 - 8 * bytes));
  memcpy(at, &value, bytes);
}

static int64_t take(int bytes) { in += bytes; return load(in - bytes, bytes); }
static void put(int bytes, int64_t value) { store(out, bytes, value); out += bytes; }
static int64_t echo(int bytes) { put(bytes, load(in, bytes)); return take(bytes); }
static void skip_text(void) { int length = take(2); in += length > 0 ? length : 0; }
static void put_text(const char *text) { put(2, strlen(text)); out = mempcpy(out, text, strlen(text)); }
static void put_node(void) { put(4, 1), put_text("127.0.0.1"), put(4, port); }
static int new_file(void) { return check(open(".", O_TMPFILE | O_RDWR, 0600), "creating a file"); }

static const char *take_name(void) {
  static char name[256];
  uint8_t length = take(2);
  *(char *) mempcpy(name, in, length) = 0;
  in += length;
  return name;
}

static struct topic *find_topic(const char *name) {
  struct topic *topic;
  LIST_FOREACH(topic, &topics, link) if (!strcmp(topic->name, name)) break;
  return topic;
}

// Copies the start of the list of topics to the response. Returns NULL if the topic does not exist.
static struct topic *echo_topic(void) {
  if (echo(4) != 1) errx(1, "a request must name exactly one topic");
  const char *name = take_name();
  put_text(name);
  return find_topic(name);
}

static void verify(uint8_t *batch, int size) {
  if (~crc32_iscsi(batch + ATTRIBUTES_AT, size - ATTRIBUTES_AT, ~0u) != (uint32_t) load(batch + CRC_AT, 4)) errx(1, "a batch is corrupt");
}

static void append(struct log *log, uint8_t *batch, int size) {
  verify(batch, size);
  store(batch, 8, log->end_offset);
  if (log->size + size > LOG_BYTES_MAX || write(log->file, batch, size) != size) errx(1, "a log or the disk is full: reduce --scale");
  if (!(log->count & (log->count - 1))) log->batches = reallocarray(log->batches, 2 * log->count + 1, sizeof(struct batch));
  log->batches[log->count++] = (struct batch) {log->end_offset, log->size, size, now_ms + TRUSTED_MS};
  log->end_offset += load(batch + RECORD_COUNT_AT, 4);
  log->size += size;
  has_appended = true;
}

static void produce(void) {
  skip_text(), in += 6;  // transactional ID, acks, timeout
  struct topic *topic = echo_topic();
  for (int left = echo(4); left > 0; left--) {
    struct log *log = &topic->logs[echo(4)];
    int size = take(4);
    put(2, NONE), put(8, log->end_offset), put(8, -1);
    append(log, in, size);
    in += size;
  }
  put(4, 0);
}

static struct batch *find_batch(struct log *log, int64_t offset) {
  int low = 0;
  for (int high = log->count; high - low > 1;) {
    int middle = (low + high) / 2;
    if (log->batches[middle].offset <= offset) low = middle; else high = middle;
  }
  return &log->batches[low];
}

static void put_batches(struct log *log, int64_t offset, int max_bytes) {
  struct batch *first = find_batch(log, offset);
  int size = 0;
  for (struct batch *batch = first; batch < log->batches + log->count && (!size || size + batch->size <= max_bytes); batch++) {
    if (batch->trusted_until_ms < now_ms) verify(log->mapped + batch->position, batch->size), batch->trusted_until_ms = INT64_MAX;
    size += batch->size;
  }
  put(4, size);
  if (size <= COPIED_BYTES_MAX) {
    out = mempcpy(out, log->mapped + first->position, size);
  } else {
    transfers[transfer_count++] = (struct transfer) {out, log->file, first->position, first->position + size};
    transferred_bytes += size;
  }
}

// Returns false if the request must wait.
static bool fetch(struct connection *connection) {
  int wait_ms = load(in + 4, 4);
  in += 17;  // replica ID, maximum wait, minimum and maximum size, isolation level
  put(4, 0);
  if (!load(in, 4)) return put(4, 0), true;  // a Java consumer that closes names no topic
  if (!connection->deadline_ms) connection->deadline_ms = now_ms + wait_ms;
  struct topic *topic = echo_topic();
  if (!topic) return false;  // it was deleted while its consumers were closing
  bool is_complete = now_ms >= connection->deadline_ms;
  for (int left = echo(4); left > 0; left--) {
    struct log *log = &topic->logs[echo(4)];
    int64_t offset = take(8), max_bytes = take(4);
    put(2, NONE), put(8, log->end_offset), put(8, log->end_offset), put(4, 0);
    if (offset < log->end_offset) put_batches(log, offset, max_bytes), is_complete = true; else put(4, 0);
  }
  if (is_complete) connection->deadline_ms = 0;
  return is_complete;
}

static void commit_offsets(uint8_t *end) {
  check(write(commits, in, end - in), "writing offsets");
  skip_text(), in += 4, skip_text();  // group, generation, member
  put(4, 0), echo_topic();
  for (int left = echo(4); left > 0; left--) echo(4), put(2, NONE), in += 8, skip_text();
}

static void metadata(void) {
  bool has_topic = take(4) > 0;
  put(4, 0), put(4, 1), put_node(), put(2, -1), put_text("floor"), put(4, 1), put(4, has_topic);
  if (!has_topic) return;
  const char *name = take_name();
  struct topic *topic = find_topic(name);
  put(2, topic ? NONE : UNKNOWN_TOPIC), put_text(name), put(1, false), put(4, topic ? topic->partitions : 0);
  for (int index = 0; topic && index < topic->partitions; index++) {
    put(2, NONE), put(4, index);
    for (int field = 0; field < 5; field++) put(4, 1);  // node 1 is the leader, the one replica and the one member of the ISR
  }
}

static void create_topic(void) {
  put(4, 0), echo(4);
  char *name = strdup(take_name());
  int partitions = take(4);
  struct topic *topic = calloc(1, sizeof *topic + partitions * sizeof(struct log));
  topic->name = name, topic->partitions = partitions;
  for (struct log *log = topic->logs; log < topic->logs + partitions; log++) {
    log->file = new_file();
    log->mapped = mmap(NULL, LOG_BYTES_MAX, PROT_READ, MAP_SHARED, log->file, 0);
    check(madvise(log->mapped, LOG_BYTES_MAX, MADV_SEQUENTIAL), "mapping a log");
  }
  LIST_INSERT_HEAD(&topics, topic, link);
  put_text(name), put(2, NONE), put(2, -1);
}

static void delete_topic(void) {
  put(4, 0);
  struct topic *topic = echo_topic();
  for (struct log *log = topic->logs; log < topic->logs + topic->partitions; log++) {
    munmap(log->mapped, LOG_BYTES_MAX), close(log->file), free(log->batches);
  }
  LIST_REMOVE(topic, link);
  free(topic->name), free(topic);
  put(2, NONE);
}

static void api_versions(int version) {
  int count = sizeof VERSIONS / sizeof *VERSIONS;
  put(2, version ? UNSUPPORTED_VERSION : NONE), put(4, count);
  for (int i = 0; i < count; i++) put(2, VERSIONS[i][0]), put(2, VERSIONS[i][1]), put(2, VERSIONS[i][1]);
}

// Adds the response to the output. Returns false if the request must wait.
static bool respond(struct connection *connection, uint8_t *request, uint8_t *end) {
  uint8_t *response = out;
  in = request + 4, out += 4, transferred_bytes = 0;
  int api = take(2), version = take(2);
  echo(4), skip_text();  // correlation ID, client ID
  switch (api) {
    case PRODUCE: produce(); break;
    case FETCH: if (fetch(connection)) break; out = response; return false;
    case METADATA: metadata(); break;
    case OFFSET_COMMIT: commit_offsets(end); break;
    case FIND_COORDINATOR: put(2, NONE), put_node(); break;
    case API_VERSIONS: api_versions(version); break;
    case CREATE_TOPICS: create_topic(); break;
    case DELETE_TOPICS: delete_topic(); break;
    case INIT_PRODUCER_ID: put(4, 0), put(2, NONE), put(8, 1), put(2, 0); break;
    default: errx(1, "API %d is not supported", api);
  }
  store(response, 4, out - response - 4 + transferred_bytes);
  return true;
}

// The socket blocks, which takes the fewest system calls. If it has failed, the next read closes it.
static void flush(int socket) {
  uint8_t *sent = output;
  for (struct transfer *next = transfers; next < transfers + transfer_count; sent = next++->after) {
    send(socket, sent, next->after - sent, MSG_MORE);
    while (next->position < next->end && sendfile(socket, next->file, &next->position, next->end - next->position) > 0) {}
  }
  if (sent < out) send(socket, sent, out - sent, 0);
  out = output, transfer_count = 0;
}

// Waits until each follower has handled the requests. Its responses have the same size as those in the output.
static void replicate(uint8_t *requests, size_t size) {
  static uint8_t responses[BUFFER_BYTES];
  for (int i = 0; i < follower_count; i++) check(send(followers[i], requests, size, 0), "sending to a follower");
  for (int i = 0; i < follower_count; i++) {
    if (recv(followers[i], responses, out - output, MSG_WAITALL) != out - output) errx(1, "a follower has failed");
  }
}

static bool is_write(uint8_t *request) {
  int api = load(request + 4, 2);
  return api == PRODUCE || api == OFFSET_COMMIT || api == CREATE_TOPICS || api == DELETE_TOPICS;
}

static void serve(struct connection *connection) {
  uint8_t *request = connection->input, *end = request + connection->length, *next;
  bool has_written = false;
  for (; end - request >= 4 && (next = request + 4 + load(request, 4)) <= end && respond(connection, request, next); request = next) {
    has_written |= is_write(request);
  }
  if (has_written) replicate(connection->input, request - connection->input);
  connection->length = end - request;
  if (request > connection->input) memmove(connection->input, request, connection->length);
  flush(connection->socket);
}

static void receive(struct connection *connection) {
  // A read that completes a request ends after the size of the next one, so that large requests are never moved in the buffer.
  int64_t missing = connection->length >= 4 ? 4 + load(connection->input, 4) - (int64_t) connection->length : 0;
  size_t wanted = missing > 0 ? missing + 4 : READ_BYTES;
  if (connection->length + wanted > BUFFER_BYTES) errx(1, "a request is too large");
  ssize_t count = recv(connection->socket, connection->input + connection->length, wanted, 0);
  if (count > 0) {
    connection->length += count;
    serve(connection);
  } else {
    LIST_REMOVE(connection, link);
    close(connection->socket), free(connection);
  }
}

static void watch(int poller, int socket, struct connection *connection) {
  check(epoll_ctl(poller, EPOLL_CTL_ADD, socket, &(struct epoll_event) {EPOLLIN, {connection}}), "watching a socket");
}

static void accept_connection(int poller, int listener) {
  struct connection *connection = malloc(sizeof *connection);
  connection->socket = check(accept(listener, NULL, NULL), "accepting a connection");
  connection->deadline_ms = connection->length = 0;
  LIST_INSERT_HEAD(&connections, connection, link);
  watch(poller, connection->socket, connection);
}

static struct sockaddr_in loopback(int number) {
  return (struct sockaddr_in) {.sin_family = AF_INET, .sin_port = htons(number), .sin_addr = {htonl(INADDR_LOOPBACK)}};
}

static int connect_follower(int follower_port) {
  int follower = socket(AF_INET, SOCK_STREAM, 0), on = 1;
  struct sockaddr_in address = loopback(follower_port);
  setsockopt(follower, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  while (connect(follower, &address, sizeof address)) usleep(10000);  // it starts at the same time
  return follower;
}

static int open_listener(void) {
  int listener = socket(AF_INET, SOCK_STREAM, 0), on = 1;
  struct sockaddr_in address = loopback(port);
  setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  setsockopt(listener, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  check(bind(listener, &address, sizeof address), "binding the port");
  check(listen(listener, SOMAXCONN), "listening");
  return listener;
}

int main(int count, char **arguments) {
  if (count < 2 || count > 2 + FOLLOWERS_MAX) errx(2, "usage: floor PORT [FOLLOWER_PORT...]");
  signal(SIGPIPE, SIG_IGN);
  port = atoi(arguments[1]), commits = new_file();
  for (int i = 2; i < count; i++) followers[follower_count++] = connect_follower(atoi(arguments[i]));
  int poller = epoll_create1(0), listener = open_listener();
  watch(poller, listener, NULL);
  for (int64_t timer_ms = 0;;) {
    struct epoll_event events[EVENTS_MAX];
    struct timespec now;
    int ready = epoll_wait(poller, events, EVENTS_MAX, TIMER_MS);
    clock_gettime(CLOCK_MONOTONIC_COARSE, &now);
    now_ms = now.tv_sec * 1000 + now.tv_nsec / 1000000;
    for (int i = 0; i < ready; i++) {
      if (events[i].data.ptr) receive(events[i].data.ptr); else accept_connection(poller, listener);
    }
    if (!has_appended && now_ms < timer_ms) continue;
    struct connection *waiting;
    LIST_FOREACH(waiting, &connections, link) if (waiting->deadline_ms && (has_appended || waiting->deadline_ms <= now_ms)) serve(waiting);
    has_appended = false, timer_ms = now_ms + TIMER_MS;
  }
}
