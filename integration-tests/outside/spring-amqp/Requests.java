import static java.nio.charset.StandardCharsets.UTF_8;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.RpcClient;
import com.rabbitmq.client.RpcClientParams;
import com.rabbitmq.client.StringRpcServer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.springframework.amqp.core.Queue;
import org.springframework.amqp.rabbit.AsyncRabbitTemplate;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.core.RabbitAdmin;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.adapter.MessageListenerAdapter;
import org.springframework.amqp.rabbit.listener.adapter.ReplyingMessageListener;

/**
 * Sends requests with default settings, which use direct reply-to, and checks every reply.
 *
 * <pre>java -cp 'lib/*' Requests.java AsyncRabbitTemplate|RpcClient CLIENT_PORT SERVER_PORT</pre>
 */
public final class Requests {
    private static final String HOST = "127.0.0.1";
    private static final int REQUESTS = 100;

    public static void main(String[] arguments) {
        int clientPort = Integer.parseInt(arguments[1]);
        int serverPort = Integer.parseInt(arguments[2]);
        // The threads of the clients would keep the process alive.
        try {
            switch (arguments[0]) {
                case "AsyncRabbitTemplate" -> asyncRabbitTemplate(clientPort, serverPort);
                case "RpcClient" -> rpcClient(clientPort, serverPort);
                default -> throw new IllegalArgumentException("unknown client " + arguments[0]);
            }
            System.exit(0);
        } catch (Exception e) {
            e.printStackTrace();
            System.exit(1);
        }
    }

    private static void asyncRabbitTemplate(int clientPort, int serverPort) throws Exception {
        String queue = "spring-requests";
        CachingConnectionFactory serverConnections = new CachingConnectionFactory(HOST, serverPort);
        new RabbitAdmin(serverConnections).declareQueue(new Queue(queue));
        SimpleMessageListenerContainer server = new SimpleMessageListenerContainer(serverConnections);
        server.setQueueNames(queue);
        server.setMessageListener(
                new MessageListenerAdapter((ReplyingMessageListener<String, String>) Requests::replyTo));
        server.start();

        AsyncRabbitTemplate client =
                new AsyncRabbitTemplate(new RabbitTemplate(new CachingConnectionFactory(HOST, clientPort)));
        client.start();
        List<CompletableFuture<String>> replies = new ArrayList<>();
        for (int i = 0; i < REQUESTS; i++) {
            replies.add(client.<String>convertSendAndReceive(queue, (Object) ("request " + i)));
        }
        for (int i = 0; i < REQUESTS; i++) {
            check("request " + i, replies.get(i).get(60, TimeUnit.SECONDS));
        }
        server.stop();
        serverConnections.destroy();
    }

    private static void rpcClient(int clientPort, int serverPort) throws Exception {
        String queue = "java-requests";
        try (Connection serverConnection = connect(serverPort);
                Connection clientConnection = connect(clientPort)) {
            Channel channel = serverConnection.createChannel();
            channel.queueDeclare(queue, true, false, false, null);
            StringRpcServer server = new StringRpcServer(channel, queue) {
                @Override
                public String handleStringCall(String request) {
                    return replyTo(request);
                }
            };
            Executors.newSingleThreadExecutor().submit(server::mainloop);

            RpcClient client = new RpcClient(new RpcClientParams()
                    .channel(clientConnection.createChannel())
                    .exchange("")
                    .routingKey(queue));
            for (int i = 0; i < REQUESTS; i++) {
                String request = "request " + i;
                check(request, new String(client.primitiveCall(request.getBytes(UTF_8)), UTF_8));
            }
        }
    }

    private static Connection connect(int port) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setHost(HOST);
        factory.setPort(port);
        return factory.newConnection();
    }

    private static String replyTo(String request) {
        return "reply to " + request;
    }

    private static void check(String request, String reply) {
        if (!replyTo(request).equals(reply)) {
            throw new IllegalStateException("'" + request + "' was answered with '" + reply + "'");
        }
    }
}
