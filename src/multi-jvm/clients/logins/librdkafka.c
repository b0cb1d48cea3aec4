// librdkafka authenticates and produces. For the arguments and the exit status: see SaslClientsIT.
#include <librdkafka/rdkafka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { BOOTSTRAP = 1, TRUSTED, MECHANISM, USER, RIGHT, WRONG, ARGUMENTS };

static char reason[512];
static rd_kafka_resp_err_t outcome;

static void require(int holds) {
  if (!holds) {
    fprintf(stderr, "%s\n", reason);
    exit(2);
  }
}

static void delivered(rd_kafka_t *producer, const rd_kafka_message_t *record, void *unused) {
  outcome = record->err;
}

static void failed(rd_kafka_t *producer, int error, const char *why, void *unused) {
  if (error == RD_KAFKA_RESP_ERR__AUTHENTICATION) outcome = error;
}

static rd_kafka_resp_err_t produce(char **arguments, const char *secret) {
  const char *settings[][2] = {
      {"bootstrap.servers", arguments[BOOTSTRAP]}, {"security.protocol", "SASL_SSL"}, {"ssl.ca.location", arguments[TRUSTED]},
      {"sasl.mechanism", arguments[MECHANISM]}, {"sasl.username", arguments[USER]}, {"sasl.password", secret},
      {"message.timeout.ms", "30000"}};
  rd_kafka_conf_t *conf = rd_kafka_conf_new();
  for (size_t i = 0; i < sizeof settings / sizeof *settings; i++) {
    require(rd_kafka_conf_set(conf, settings[i][0], settings[i][1], reason, sizeof reason) == RD_KAFKA_CONF_OK);
  }
  rd_kafka_conf_set_dr_msg_cb(conf, delivered);
  rd_kafka_conf_set_error_cb(conf, failed);
  rd_kafka_t *producer = rd_kafka_new(RD_KAFKA_PRODUCER, conf, reason, sizeof reason);
  require(producer != NULL);
  if (strcmp(arguments[MECHANISM], "OAUTHBEARER") == 0) {
    int64_t expires_ms = (time(NULL) + 600) * INT64_C(1000);
    require(!rd_kafka_oauthbearer_set_token(producer, secret, expires_ms, arguments[USER], NULL, 0, reason, sizeof reason));
  }
  outcome = RD_KAFKA_RESP_ERR__IN_PROGRESS;
  require(!rd_kafka_producev(producer, RD_KAFKA_V_TOPIC("sasl"), RD_KAFKA_V_VALUE("of C", 4), RD_KAFKA_V_END));
  while (outcome == RD_KAFKA_RESP_ERR__IN_PROGRESS) rd_kafka_poll(producer, 100);
  printf("librdkafka %s: %s\n", rd_kafka_version_str(), rd_kafka_err2str(outcome));
  rd_kafka_destroy(producer);
  return outcome;
}

int main(int count, char **arguments) {
  return count != ARGUMENTS || produce(arguments, arguments[RIGHT]) != RD_KAFKA_RESP_ERR_NO_ERROR ||
         produce(arguments, arguments[WRONG]) != RD_KAFKA_RESP_ERR__AUTHENTICATION;
}
