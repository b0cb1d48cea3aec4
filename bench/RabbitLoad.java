import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The counterpart of ShareLoad's {@code work} command for RabbitMQ. It fills a durable queue with persistent jobs and reports.
 * Consumers then acknowledge the jobs, half of their prefetch count at a time, and it reports again. The arguments are the port, the queue,
 * the number of jobs, the number of consumers, the type of the queue and the prefetch count.
 */
public final class RabbitLoad {

  private static final int JOBS_PER_CONFIRMATION = 1000;

  private RabbitLoad() {}

  public static void main(String[] arguments) {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setHost("127.0.0.1");
    factory.setPort(Integer.parseInt(arguments[0]));
    Load.start(() -> run(factory, arguments[1], Integer.parseInt(arguments[2]), Integer.parseInt(arguments[3]), arguments[4], Integer.parseInt(arguments[5])));
  }

  private static void run(ConnectionFactory factory, String queue, int jobs, int consumers, String type, int prefetch) throws Exception {
    List<Connection> connections = new ArrayList<>();
    List<Channel> channels = new ArrayList<>();
    for (int i = 0; i < consumers; i++) {
      connections.add(factory.newConnection());
      channels.add(connections.getLast().createChannel());
      channels.getLast().basicQos(prefetch);
    }
    fill(connections.getFirst().createChannel(), queue, jobs, type);
    int batch = Math.ceilDiv(prefetch, 2);
    Load.report("{}");

    Load.Tally tally = new Load.Tally(jobs);
    long startNs = System.nanoTime();
    for (Channel channel : channels) {
      channel.basicConsume(
          queue,
          false,
          queue,
          (_, delivery) -> {
            long tag = delivery.getEnvelope().getDeliveryTag();
            if (tag % batch == 0) {
              channel.basicAck(tag, batch > 1);
            }
            tally.add(delivery.getBody());
          },
          _ -> Load.exitOn(new IllegalStateException("RabbitMQ cancelled a consumer")));
    }
    tally.awaitCompletion();
    long tookNs = System.nanoTime() - startNs;
    for (Channel channel : channels) { // Closing a connection would deliver its last jobs to another.
      channel.basicCancel(queue);
    }
    for (Connection connection : connections) {
      connection.close();
    }
    Load.report("{\"records\":%d,\"records_per_s\":%.0f,\"records_per_poll\":%d}", jobs, jobs * 1e9 / tookNs, batch);
  }

  private static void fill(Channel channel, String queue, int jobs, String type) throws Exception {
    channel.queueDeclare(queue, true, false, false, Map.of("x-queue-type", type));
    channel.confirmSelect();
    for (int number = 1; number <= jobs; number++) {
      channel.basicPublish("", queue, MessageProperties.MINIMAL_PERSISTENT_BASIC, Load.job(number));
      if (number % JOBS_PER_CONFIRMATION == 0 || number == jobs) {
        channel.waitForConfirmsOrDie(TimeUnit.SECONDS.toMillis(Load.TIMEOUT_S));
      }
    }
    channel.close();
  }
}
