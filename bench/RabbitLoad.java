import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The counterpart of ShareLoad's {@code work} command for RabbitMQ. It fills a durable classic queue with persistent jobs and reports.
 * Consumers with a prefetch count of 1 then acknowledge each job, and it reports again. The arguments are the port, the queue, the number
 * of jobs and the number of consumers.
 */
public final class RabbitLoad {

  private static final int JOBS_PER_CONFIRMATION = 1000;

  private RabbitLoad() {}

  public static void main(String[] arguments) {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setHost("127.0.0.1");
    factory.setPort(Integer.parseInt(arguments[0]));
    Load.start(() -> run(factory, arguments[1], Integer.parseInt(arguments[2]), Integer.parseInt(arguments[3])));
  }

  private static void run(ConnectionFactory factory, String queue, int jobs, int consumers) throws Exception {
    List<Connection> connections = new ArrayList<>();
    List<Channel> channels = new ArrayList<>();
    for (int i = 0; i < consumers; i++) {
      connections.add(factory.newConnection());
      channels.add(connections.getLast().createChannel());
      channels.getLast().basicQos(1);
    }
    fill(connections.getFirst().createChannel(), queue, jobs);
    Load.report("{}");

    Load.Tally tally = new Load.Tally(jobs);
    long startNs = System.nanoTime();
    for (Channel channel : channels) {
      channel.basicConsume(
          queue,
          false,
          (_, delivery) -> {
            channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
            tally.add(delivery.getBody());
          },
          _ -> Load.exitOn(new IllegalStateException("RabbitMQ cancelled a consumer")));
    }
    tally.awaitCompletion();
    long tookNs = System.nanoTime() - startNs;
    for (Connection connection : connections) {
      connection.close();
    }
    Load.report("{\"records\":%d,\"records_per_s\":%.0f,\"records_per_poll\":1}", jobs, jobs * 1e9 / tookNs);
  }

  private static void fill(Channel channel, String queue, int jobs) throws Exception {
    channel.queueDeclare(queue, true, false, false, Map.of("x-queue-type", "classic"));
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
