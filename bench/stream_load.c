// Runs one stream with librdkafka. streams.py describes the input and the output. SIGUSR1 ends a stream without consumers early.
#define _GNU_SOURCE
#include <err.h>
#include <librdkafka/rdkafka.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

#define TIMEOUT_S 900
#define KEY_STEP 7919
#define MARKER_BYTES 1  // the size of the records that establish the connections before the measurement

static char bootstrap[1024], user[256], password[256], topic_name[256], linger_ms[16];
static long partitions, records, size, rate, keys, consumers, produces;
static long *due_us, *late_us, *ack_us;  // by record
static sem_t consumer_steps;
static atomic_int is_stopped;

static long now_us(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

static void check(rd_kafka_resp_err_t error, const char *action) {
  if (error) errx(1, "%s failed: %s", action, rd_kafka_err2str(error));
}

static void set(rd_kafka_conf_t *settings, const char *name, const char *value) {
  char error[512];
  if (rd_kafka_conf_set(settings, name, value, error, sizeof error)) errx(1, "%s", error);
}

static rd_kafka_t *new_client(rd_kafka_type_t type, rd_kafka_conf_t *settings) {
  char error[512];
  set(settings, "bootstrap.servers", bootstrap);
  set(settings, "log_level", "2");
  set(settings, "socket.nagle.disable", "true");  // otherwise the client would delay small requests
  if (*user != '-') {
    set(settings, "security.protocol", "SASL_SSL"), set(settings, "enable.ssl.certificate.verification", "false");
    set(settings, "sasl.mechanism", "SCRAM-SHA-512"), set(settings, "sasl.username", user), set(settings, "sasl.password", password);
  }
  rd_kafka_t *client = rd_kafka_new(type, settings, error, sizeof error);
  if (!client) errx(1, "%s", error);
  return client;
}

static rd_kafka_topic_t *open_topic(rd_kafka_t *client) {
  rd_kafka_topic_t *topic = rd_kafka_topic_new(client, topic_name, NULL);
  const struct rd_kafka_metadata *metadata;
  check(rd_kafka_metadata(client, 0, topic, &metadata, 60000), "requesting metadata");  // the client would wait for up to a second
  rd_kafka_metadata_destroy(metadata);
  return topic;
}

struct progress { long markers, records; };

static void on_record(rd_kafka_message_t *message, void *argument) {
  struct progress *progress = argument;
  check(message->err, "consuming");
  if (produces && message->len == MARKER_BYTES && ++progress->markers == partitions) sem_post(&consumer_steps);
  if ((long) message->len == size && ++progress->records == records) sem_post(&consumer_steps);
}

static void *consume(void *unused) {
  rd_kafka_conf_t *settings = rd_kafka_conf_new();
  set(settings, "queued.max.messages.kbytes", "1000000");  // a full queue would pause the client for a second
  rd_kafka_t *consumer = new_client(RD_KAFKA_CONSUMER, settings);
  rd_kafka_topic_t *topic = open_topic(consumer);
  rd_kafka_queue_t *queue = rd_kafka_queue_new(consumer);
  for (int index = 0; index < partitions; index++) {
    if (rd_kafka_consume_start_queue(topic, index, 0, queue)) check(rd_kafka_last_error(), "starting a consumer");
  }
  for (struct progress progress = {0}; progress.records < records;) rd_kafka_consume_callback_queue(queue, 1000, on_record, &progress);
  return NULL;
}

static void start_threads(long count, void *(*run)(void *), void *argument) {
  for (pthread_t thread; count > 0; count--) {
    if (pthread_create(&thread, NULL, run, argument)) errx(1, "a thread cannot be started");
  }
}

static void await_consumers(void) {
  for (int i = 0; i < consumers; i++) sem_wait(&consumer_steps);
}

static void on_delivery(rd_kafka_t *producer, const rd_kafka_message_t *message, void *unused) {
  check(message->err, "producing");
  long *due = message->_private;
  if (due) ack_us[due - due_us] = now_us() - *due;
}

static void *poll_deliveries(void *producer) {
  for (;;) rd_kafka_poll(producer, 1000);
  return NULL;
}

static void await_deliveries(rd_kafka_t *producer) {
  while (rd_kafka_outq_len(producer)) usleep(1000);
}

static void await_start(void) {
  char word[16];
  puts("{}");
  if (scanf("%15s", word) != 1) exit(1);
}

static long send_records(rd_kafka_topic_t *topic, char *value) {
  long number = 0;
  for (long start_us = now_us(); number < records && !is_stopped; number++) {
    due_us[number] = rate ? start_us + number * 1000 / rate * 1000 : now_us();
    while ((late_us[number] = now_us() - due_us[number]) < 0) usleep(-late_us[number]);
    char key[24];
    int key_size = keys ? sprintf(key, "%ld", number * KEY_STEP % keys) : 0;
    while (rd_kafka_produce(topic, RD_KAFKA_PARTITION_UA, 0, value, size, keys ? key : NULL, key_size, &due_us[number])) {
      if (rd_kafka_last_error() != RD_KAFKA_RESP_ERR__QUEUE_FULL) check(rd_kafka_last_error(), "producing");
      usleep(1000);
    }
  }
  return number;
}

// Returns the number of records.
static long produce(void) {
  rd_kafka_conf_t *settings = rd_kafka_conf_new();
  set(settings, "linger.ms", linger_ms);
  set(settings, "queue.buffering.max.kbytes", "65536");
  rd_kafka_conf_set_dr_msg_cb(settings, on_delivery);
  rd_kafka_t *producer = new_client(RD_KAFKA_PRODUCER, settings);
  rd_kafka_topic_t *topic = open_topic(producer);
  char *value = malloc(size);
  for (long i = 0; i < size; i++) value[i] = random();
  due_us = calloc(3 * records, sizeof(long)), late_us = due_us + records, ack_us = late_us + records;
  start_threads(1, poll_deliveries, producer);
  for (int index = 0; index < partitions; index++) {
    if (rd_kafka_produce(topic, index, 0, value, MARKER_BYTES, NULL, 0, NULL)) check(rd_kafka_last_error(), "producing");
  }
  await_deliveries(producer);
  start_threads(consumers, consume, NULL);
  await_consumers();
  await_start();
  long sent = send_records(topic, value);
  await_deliveries(producer);
  return sent;
}

static int compare(const void *left, const void *right) {
  return (*(long *) left > *(long *) right) - (*(long *) left < *(long *) right);
}

static void print_percentiles(const char *name, long *values, long count) {
  qsort(values, count, sizeof *values, compare);
  printf(",\"%1$s_p50_us\":%2$ld,\"%1$s_p99_us\":%3$ld,\"%1$s_max_us\":%4$ld", name, values[count / 2], values[count * 99 / 100], values[count - 1]);
}

static void stop(int signal) { is_stopped = 1; }

int main(void) {
  prctl(PR_SET_PDEATHSIG, SIGKILL), alarm(TIMEOUT_S), signal(SIGUSR1, stop), setlinebuf(stdout), sem_init(&consumer_steps, 0, 0);
  if (scanf("%1023s %255s %ld %ld %ld %ld %ld %ld %15s %ld %*s %255s %255s", bootstrap, topic_name, &partitions, &records, &size, &rate,
            &keys, &consumers, linger_ms, &produces, user, password) != 12) errx(2, "the input does not describe a stream: see streams.py");
  long count = records;
  if (produces) count = produce(); else await_start(), start_threads(consumers, consume, NULL);
  await_consumers();
  printf("{\"records\":%ld", count);
  if (rate && count) print_percentiles("ack", ack_us, count), print_percentiles("late", late_us, count);
  puts("}");
  _exit(0);  // the threads of the clients are still running
}
