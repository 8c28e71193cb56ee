import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.utils.internals.Exit;

/**
 * Runs a script of Kafka's command-line tools against a cluster, all in one JVM, and prints what each tool prints. The
 * lines of a tool are sorted, because Kafka lists in random order. So the output for two clusters can be compared.
 *
 * <pre>
 *   java -cp 'lib/*' Tools.java BOOTSTRAP SCRIPT FOLDER
 *
 *   kafka-topics --list         runs a tool against the cluster
 *   &lt; text                      a line of the previous tool's standard input
 *   write NAME text             writes a file into FOLDER; @NAME in a command is its path
 *   join GROUP TOPIC            starts a consumer, and waits until it has partitions
 *   leave                       stops it
 * </pre>
 */
public final class Tools {
    private static final Map<String, String> CLASSES = Map.ofEntries(
            Map.entry("kafka-topics", "org.apache.kafka.tools.TopicCommand"),
            Map.entry("kafka-configs", "org.apache.kafka.tools.ConfigCommand"),
            Map.entry("kafka-get-offsets", "org.apache.kafka.tools.GetOffsetShell"),
            Map.entry("kafka-consumer-groups", "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand"),
            Map.entry("kafka-groups", "org.apache.kafka.tools.GroupsCommand"),
            Map.entry("kafka-delete-records", "org.apache.kafka.tools.DeleteRecordsCommand"),
            Map.entry("kafka-log-dirs", "org.apache.kafka.tools.LogDirsCommand"),
            Map.entry("kafka-cluster", "org.apache.kafka.tools.ClusterTool"),
            Map.entry("kafka-console-producer", "org.apache.kafka.tools.ConsoleProducer"),
            Map.entry("kafka-console-consumer", "org.apache.kafka.tools.consumer.ConsoleConsumer"));

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    /** A member of a consumer group, on its own thread. */
    private static final class Member {
        private final AtomicBoolean isOver = new AtomicBoolean();
        private final AtomicBoolean hasPartitions = new AtomicBoolean();
        private final Thread thread;

        private Member(String bootstrap, String group, String topic) {
            thread = new Thread(() -> {
                Map<String, Object> settings = Map.of(
                        "bootstrap.servers",
                        bootstrap,
                        "group.id",
                        group,
                        "client.id",
                        "reader",
                        "auto.offset.reset",
                        "earliest");
                try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
                    consumer.subscribe(List.of(topic));
                    while (!isOver.get()) {
                        consumer.poll(Duration.ofMillis(100));
                        hasPartitions.set(!consumer.assignment().isEmpty());
                    }
                }
            });
            thread.start();
        }

        private void await() throws InterruptedException {
            for (long end = System.nanoTime() + PATIENCE.toNanos(); !hasPartitions.get(); Thread.sleep(20)) {
                if (System.nanoTime() > end) {
                    throw new IllegalStateException("the consumer got no partitions");
                }
            }
        }

        private void stop() throws InterruptedException {
            isOver.set(true);
            thread.join(PATIENCE.toMillis());
        }
    }

    private final String bootstrap;
    private final Path folder;

    /** Scala's tools keep the first standard output that they find, so it is replaced once. */
    private final PrintStream out = System.out;

    private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
    private volatile CompletableFuture<Integer> exited = new CompletableFuture<>();
    private Member member;

    private Tools(String bootstrap, Path folder) {
        this.bootstrap = bootstrap;
        this.folder = folder;
        PrintStream capture = new PrintStream(printed, true, StandardCharsets.UTF_8);
        System.setOut(capture);
        System.setErr(capture);
        // A tool ends the process: instead, its thread stops for ever.
        Exit.Procedure end = (status, message) -> {
            exited.complete(status);
            LockSupport.park();
            throw new IllegalStateException("the tool continues after its exit");
        };
        Exit.setExitProcedure(end);
        Exit.setHaltProcedure(end);
    }

    public static void main(String[] args) throws Exception {
        Tools tools = new Tools(args[0], Path.of(args[2]));
        List<String> lines = Files.readAllLines(Path.of(args[1]));
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (!line.isBlank() && !line.startsWith("#") && !line.startsWith("< ")) {
                StringBuilder input = new StringBuilder();
                for (int next = i + 1; next < lines.size() && lines.get(next).startsWith("< "); next++) {
                    input.append(lines.get(next).substring(2)).append('\n');
                }
                tools.run(line, input.toString());
            }
        }
        tools.out.flush();
        Runtime.getRuntime().halt(0);
    }

    private void run(String line, String input) throws Exception {
        out.println("$ " + line);
        List<String> words = List.of(line.split(" +"));
        switch (words.get(0)) {
            case "write" -> Files.writeString(folder.resolve(words.get(1)), line.split(" +", 3)[2]);
            case "join" -> {
                member = new Member(bootstrap, words.get(1), words.get(2));
                member.await();
            }
            case "leave" -> member.stop();
            default -> out.println("exit code " + call(words, input));
        }
    }

    private int call(List<String> words, String input) throws Exception {
        List<String> arguments = new ArrayList<>();
        words.stream()
                .skip(1)
                .map(word ->
                        word.startsWith("@") ? folder.resolve(word.substring(1)).toString() : word)
                .forEach(arguments::add);
        arguments.addAll(List.of("--bootstrap-server", bootstrap));
        System.setIn(new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)));
        printed.reset();
        exited = new CompletableFuture<>();
        Method main = Class.forName(CLASSES.get(words.get(0))).getMethod("main", String[].class);
        Thread thread = new Thread(() -> {
            try {
                main.invoke(null, (Object) arguments.toArray(String[]::new));
                exited.complete(0);
            } catch (ReflectiveOperationException e) {
                exited.completeExceptionally(e);
            }
        });
        thread.setDaemon(true);
        thread.start();
        int status = exited.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
        // The first line of a stack trace tells what failed; the rest depends on threads.
        printed.toString(StandardCharsets.UTF_8)
                .lines()
                .filter(text -> !text.startsWith("\tat ") && !text.startsWith("\t... "))
                .sorted()
                .forEach(out::println);
        return status;
    }
}
