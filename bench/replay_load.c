// A producer that costs almost no CPU, because it repeats prepared requests without copying them.
// Usage: replay_load PORT FILE RECORDS_PER_BATCH WARM_UP_MS MEASURED_MS
//
// The file holds Produce requests of version 3 for one topic, all of the same size. Each connection cycles through them.
// The program prints the acknowledged records, and their rate after the warm-up, as JSON. It exits with code 1 at the first error.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <err.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/sendfile.h>
#include <time.h>
#include <unistd.h>

#define CONNECTIONS 8  // Kafka handles one request of a connection at a time, and has eight threads for them
#define IN_FLIGHT 5    // on each connection, as with the Java client
#define TIMEOUT_S 120
enum { TOPIC_AT = 8, PARTITION_BYTES = 22, ERROR_AT = 4, THROTTLE_BYTES = 4 };  // the layout of a response, after its size

static int port, file;
static long request_bytes, request_count;
static atomic_long acknowledged_batches;
static atomic_int is_stopped;

static void receive(int connection, void *buffer, long size) {
  if (recv(connection, buffer, size, MSG_WAITALL) != size) errx(1, "the server closed the connection");
}

static void await_response(int connection) {
  uint8_t response[1 << 16];
  uint32_t size;
  receive(connection, &size, sizeof size);
  if ((size = ntohl(size)) > sizeof response) errx(1, "a response of %u bytes is too large", size);
  receive(connection, response, size);
  long batches = 0, first = TOPIC_AT + 2 + (response[TOPIC_AT] << 8 | response[TOPIC_AT + 1]) + 4;
  for (long at = first; at + PARTITION_BYTES + THROTTLE_BYTES <= size; at += PARTITION_BYTES, batches++) {
    int16_t error = response[at + ERROR_AT] << 8 | response[at + ERROR_AT + 1];
    if (error) errx(1, "a batch was rejected with error %d", error);
  }
  acknowledged_batches += batches;
}

static void send_request(int connection, long number) {
  for (off_t at = number % request_count * request_bytes, end = at + request_bytes; at < end;) {
    if (sendfile(connection, file, &at, end - at) <= 0) err(1, "a request cannot be sent");
  }
}

static void *produce(void *index) {
  struct sockaddr_in address = {AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}};
  int connection = socket(AF_INET, SOCK_STREAM, 0), in_flight = 0;
  if (connect(connection, (struct sockaddr *) &address, sizeof address)) err(1, "port %d cannot be reached", port);
  setsockopt(connection, IPPROTO_TCP, TCP_NODELAY, &(int) {1}, sizeof(int));
  for (long number = (long) index * request_count / CONNECTIONS; !is_stopped; number++) {
    send_request(connection, number);
    if (++in_flight == IN_FLIGHT) await_response(connection), in_flight--;
  }
  while (in_flight--) await_response(connection);
  return NULL;
}

static double seconds_after_sleep(long ms) {
  struct timespec time = {ms / 1000, ms % 1000 * 1000000};
  nanosleep(&time, NULL);
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec + time.tv_nsec / 1e9;
}

int main(int count, char **arguments) {
  if (count != 6) errx(2, "usage: replay_load PORT FILE RECORDS_PER_BATCH WARM_UP_MS MEASURED_MS");
  long batch_records = atol(arguments[3]), warm_up_ms = atol(arguments[4]), measured_ms = atol(arguments[5]);
  prctl(PR_SET_PDEATHSIG, SIGKILL), signal(SIGPIPE, SIG_IGN), alarm((warm_up_ms + measured_ms) / 1000 + TIMEOUT_S);
  uint32_t size;
  port = atoi(arguments[1]), file = open(arguments[2], O_RDONLY);
  if (read(file, &size, sizeof size) != sizeof size) errx(1, "%s has no request", arguments[2]);
  request_bytes = sizeof size + ntohl(size), request_count = lseek(file, 0, SEEK_END) / request_bytes;
  if (!request_count) errx(1, "%s has no complete request", arguments[2]);

  pthread_t threads[CONNECTIONS];
  for (long index = 0; index < CONNECTIONS; index++) {
    if (pthread_create(&threads[index], NULL, produce, (void *) index)) errx(1, "a thread cannot be started");
  }
  double start_s = seconds_after_sleep(warm_up_ms);
  long before = acknowledged_batches;
  double took_s = seconds_after_sleep(measured_ms) - start_s;
  long measured = acknowledged_batches - before;
  is_stopped = 1;
  for (int index = 0; index < CONNECTIONS; index++) pthread_join(threads[index], NULL);
  printf("{\"records\":%ld,\"records_per_s\":%.0f}\n", acknowledged_batches * batch_records, measured * batch_records / took_s);
}
