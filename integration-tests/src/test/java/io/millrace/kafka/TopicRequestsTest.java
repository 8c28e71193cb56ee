package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.access.Caller;
import io.millrace.broker.core.Core;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.ops.Metrics;
import io.millrace.kafka.metrics.ApiTimes;
import io.millrace.testing.FullStage;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Requests about topics and settings get the responses that Apache Kafka gives. */
@FullStage
class TopicRequestsTest {
    private static final Pattern ERROR = Pattern.compile("\\berrorCode=(-?\\d+)");

    private static TestBroker broker;
    private static Core core;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        broker = TestBroker.startWithKafka(directory, "storage.shards=2");
        core = broker.core();
        create("fixed", 2, "");
        create("compacted", 1, "{name: 'cleanup.policy', value: 'compact'}");
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    private static ApiMessage ask(ApiKeys api, int version, String json) throws Exception {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), broker.kafkaPort())) {
            socket.setSoTimeout(60_000);
            return Requests.ask(socket, api.id, (short) version, Requests.request(api.id, json));
        }
    }

    /** Returns the names of the error codes in the response, in their order. */
    private static List<String> errors(ApiKeys api, int version, String json) throws Exception {
        return ERROR.matcher(ask(api, version, json).toString())
                .results()
                .map(found -> Errors.forCode(Short.parseShort(found.group(1))).name())
                .toList();
    }

    private static String newTopic(String name, int partitions, String configs) {
        return "{name: '" + name + "', numPartitions: " + partitions + ", replicationFactor: -1, configs: [" + configs
                + "]}";
    }

    private static void create(String name, int partitions, String configs) throws Exception {
        assertThat(errors(ApiKeys.CREATE_TOPICS, 7, "{topics: [" + newTopic(name, partitions, configs) + "]}"))
                .containsExactly("NONE");
    }

    private static Topic topic(String name) {
        return core.partitions().topic(Caller.BROKER, name);
    }

    private static List<DescribeConfigsResourceResult> settings(int type, String name, String keys) throws Exception {
        String json = "{resources: [{resourceType: " + type + ", resourceName: '" + name + "', configurationKeys: "
                + keys + "}]}";
        return ((DescribeConfigsResponseData) ask(ApiKeys.DESCRIBE_CONFIGS, 4, json))
                .results()
                .get(0)
                .configs();
    }

    private static List<String> setOnTopic(String name) throws Exception {
        return settings(2, name, "[]").stream()
                .filter(setting -> setting.configSource() == 1)
                .map(setting -> setting.name() + "=" + setting.value())
                .toList();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            CREATE_TOPICS | 7 | {topics: [{name: 'twice', numPartitions: 1, replicationFactor: 1}, {name: 'twice', numPartitions: 1, replicationFactor: 1}]} | INVALID_REQUEST
            CREATE_TOPICS | 7 | {topics: [{name: '__consumer_offsets', numPartitions: 1, replicationFactor: 1}]} | INVALID_TOPIC_EXCEPTION
            CREATE_TOPICS | 7 | {topics: [{name: 'a', numPartitions: 1, replicationFactor: -1, assignments: [{brokerIds: [1]}]}]} | INVALID_REQUEST
            CREATE_TOPICS | 7 | {topics: [{name: 'a', numPartitions: -1, replicationFactor: -1, assignments: [{brokerIds: [9]}]}]} | INVALID_REPLICA_ASSIGNMENT
            CREATE_TOPICS | 7 | {topics: [{name: 'a', numPartitions: -1, replicationFactor: -1, assignments: [{brokerIds: [1, 1]}]}]} | INVALID_REPLICA_ASSIGNMENT
            CREATE_TOPICS | 7 | {topics: [{name: 'a', numPartitions: -1, replicationFactor: -1, assignments: [{partitionIndex: 1, brokerIds: [1]}]}]} | INVALID_REPLICA_ASSIGNMENT
            DELETE_TOPICS | 5 | {topicNames: ['fixed', 'absent', 'fixed']} | INVALID_REQUEST UNKNOWN_TOPIC_OR_PARTITION
            DELETE_TOPICS | 6 | {topics: [{name: null}]} | INVALID_REQUEST
            CREATE_PARTITIONS | 3 | {topics: [{name: 'fixed', count: 3}, {name: 'fixed', count: 4}]} | INVALID_REQUEST
            CREATE_PARTITIONS | 3 | {topics: [{name: 'fixed', count: 4, assignments: [{brokerIds: [1]}]}]} | INVALID_REPLICA_ASSIGNMENT
            CREATE_PARTITIONS | 3 | {topics: [{name: 'fixed', count: 2000000}]} | INVALID_PARTITIONS
            DELETE_RECORDS | 2 | {topics: [{name: 'compacted', partitions: [{offset: -1}]}]} | POLICY_VIOLATION
            DELETE_RECORDS | 2 | {topics: [{name: 'fixed', partitions: [{offset: -2}, {partitionIndex: 1, offset: -1}, {partitionIndex: 2}]}]} | OFFSET_OUT_OF_RANGE NONE UNKNOWN_TOPIC_OR_PARTITION
            DELETE_RECORDS | 2 | {topics: [{name: 'fixed', partitions: [{}, {}]}, {name: 'fixed', partitions: [{offset: 5}]}]} | OFFSET_OUT_OF_RANGE
            METADATA | 9 | {allowAutoTopicCreation: false, topics: [{name: 'a b'}, {name: 'absent'}, {name: 'a b'}]} | INVALID_TOPIC_EXCEPTION UNKNOWN_TOPIC_OR_PARTITION NONE
            DESCRIBE_TOPIC_PARTITIONS | 0 | {topics: [{name: 'a b'}]} | INVALID_TOPIC_EXCEPTION
            OFFSET_FOR_LEADER_EPOCH | 4 | {topics: [{topic: 'fixed', partitions: [{}, {}]}, {topic: 'fixed', partitions: [{}]}]} | NONE
            DESCRIBE_CONFIGS | 4 | {resources: [{resourceType: 2, resourceName: 'fixed'}, {resourceType: 2, resourceName: 'fixed'}]} | NONE
            DESCRIBE_CONFIGS | 4 | {resources: [{resourceType: 2, resourceName: 'a b'}, {resourceType: 4, resourceName: '2'}]} | INVALID_TOPIC_EXCEPTION INVALID_REQUEST
            ALTER_CONFIGS | 2 | {resources: [{resourceType: 2, resourceName: 'fixed'}, {resourceType: 2, resourceName: 'fixed'}]} | INVALID_REQUEST
            INCREMENTAL_ALTER_CONFIGS | 1 | {resources: [{resourceType: 2, resourceName: 'fixed', configs: [{name: 'no.such', configOperation: 1}]}]} | NONE
            INCREMENTAL_ALTER_CONFIGS | 1 | {resources: [{resourceType: 2, resourceName: 'fixed', configs: [{name: 'flush.ms', value: null}]}]} | INVALID_REQUEST
            """)
    void answersAsKafka(ApiKeys api, int version, String request, String expected) throws Exception {
        assertThat(String.join(" ", errors(api, version, request))).isEqualTo(expected);
        assertThat(topic("fixed").partitions()).hasSize(2);
        assertThat(core.partitions().image().topic(Caller.BROKER.qualify("twice")))
                .isNull();
    }

    @Test
    void aTopicHasOnePartitionByDefaultAndMayBeginWithUnderscores() throws Exception {
        create("__created", -1, "");
        assertThat(errors(ApiKeys.METADATA, 9, "{topics: [{name: '__heartbeat.a'}, {name: '__heartbeat.b'}]}"))
                .containsOnly("NONE");
        for (String name : List.of("__created", "__heartbeat.a", "__heartbeat.b")) {
            assertThat(topic(name).partitions()).hasSize(1);
        }
    }

    @Test
    void anAssignmentGivesTheNumberOfPartitions() throws Exception {
        assertThat(errors(
                        ApiKeys.CREATE_TOPICS,
                        7,
                        "{topics: [{name: 'assigned', numPartitions: -1, replicationFactor: -1,"
                                + " assignments: [{partitionIndex: 1, brokerIds: [1]}, {brokerIds: [1]}]}]}"))
                .containsExactly("NONE");
        assertThat(topic("assigned").partitions()).hasSize(2);
        assertThat(errors(
                        ApiKeys.CREATE_PARTITIONS,
                        3,
                        "{topics: [{name: 'assigned', count: 3, assignments: [{brokerIds: [1]}]}]}"))
                .containsExactly("NONE");
        assertThat(topic("assigned").partitions()).hasSize(3);
    }

    /** Sends one request with an item for each of many topics. */
    private static void askForMany(ApiKeys api, int version, String field, String item) throws Exception {
        int count = 510; // more than one batch of the core
        String items = IntStream.range(0, count)
                .mapToObj(number -> item.replace("NAME", "many-" + number))
                .collect(Collectors.joining(", "));
        assertThat(errors(api, version, "{" + field + ": [" + items + "]}"))
                .hasSize(count)
                .containsOnly("NONE");
    }

    @Test
    void oneRequestChangesManyTopics() throws Exception {
        askForMany(ApiKeys.CREATE_TOPICS, 7, "topics", newTopic("NAME", 1, ""));
        askForMany(ApiKeys.CREATE_PARTITIONS, 3, "topics", "{name: 'NAME', count: 2}");
        askForMany(
                ApiKeys.INCREMENTAL_ALTER_CONFIGS,
                1,
                "resources",
                "{resourceType: 2, resourceName: 'NAME', configs: [{name: 'retention.ms', value: '5'}]}");
        assertThat(topic("many-509").partitions()).hasSize(2);
        assertThat(setOnTopic("many-509")).containsExactly("retention.ms=5");
        askForMany(
                ApiKeys.DELETE_RECORDS, 2, "topics", "{name: 'NAME', partitions: [{partitionIndex: 1, offset: -1}]}");
        askForMany(ApiKeys.DELETE_TOPICS, 5, "topicNames", "'NAME'");
        assertThat(core.partitions().image().topics().all())
                .noneMatch(topic -> topic.name().startsWith("many-"));
    }

    @Test
    void settingsReadBackAsTheyWereSet() throws Exception {
        create(
                "set",
                1,
                "{name: 'retention.ms', value: '9223372036854775807'}, {name: 'min.insync.replicas', value: '2'},"
                        + " {name: 'segment.ms', value: '604800000'}, {name: 'cleanup.policy', value: ''}");
        assertThat(setOnTopic("set"))
                .containsExactly(
                        "cleanup.policy=",
                        "min.insync.replicas=2",
                        "retention.ms=9223372036854775807",
                        "segment.ms=604800000");
        assertThat(
                        errors(
                                ApiKeys.ALTER_CONFIGS,
                                2,
                                "{resources: [{resourceType: 2, resourceName: 'set', configs: [{name: 'preallocate', value: 'False'}]}]}"))
                .containsExactly("NONE");
        assertThat(setOnTopic("set")).containsExactly("preallocate=false");
    }

    @Test
    void describesTheRequestedSettingsOfTheBroker() throws Exception {
        assertThat(
                        settings(
                                4,
                                "1",
                                "['num.partitions', 'default.replication.factor', 'message.max.bytes', 'advertised.listeners']"))
                .extracting(setting -> setting.name() + "=" + setting.value())
                .containsExactly(
                        "advertised.listeners=PLAINTEXT://127.0.0.1:" + broker.kafkaPort(),
                        "default.replication.factor=1",
                        "message.max.bytes=4194304",
                        "num.partitions=1");
    }

    @Test
    void describesOperationsFeaturesAndTheDisk() throws Exception {
        MetadataResponseData metadata = (MetadataResponseData)
                ask(
                        ApiKeys.METADATA,
                        8,
                        "{topics: [{name: 'fixed'}], includeTopicAuthorizedOperations: true, includeClusterAuthorizedOperations: true}");
        assertThat(metadata.clusterAuthorizedOperations()).isEqualTo(0b1_1111_1010_0000);
        assertThat(metadata.topics().iterator().next().topicAuthorizedOperations())
                .isEqualTo(0b1101_1111_1000);
        try (Admin admin = Admin.create(broker.kafkaConfig())) {
            assertThat(admin.describeCluster(new DescribeClusterOptions().includeAuthorizedOperations(true))
                            .authorizedOperations()
                            .get(30, TimeUnit.SECONDS))
                    .contains(AclOperation.ALTER);
            assertThat(admin.describeTopics(
                                    List.of("fixed"), new DescribeTopicsOptions().includeAuthorizedOperations(true))
                            .allTopicNames()
                            .get(30, TimeUnit.SECONDS)
                            .values())
                    .allMatch(topic -> topic.authorizedOperations().contains(AclOperation.WRITE));
            assertThat(admin.describeFeatures()
                            .featureMetadata()
                            .get(30, TimeUnit.SECONDS)
                            .finalizedFeatures())
                    .containsOnlyKeys("metadata.version", "transaction.version", "group.version", "share.version");
        }
        assertThat(((DescribeLogDirsResponseData) ask(ApiKeys.DESCRIBE_LOG_DIRS, 4, "{}")).results())
                .singleElement()
                .satisfies(directory -> assertThat(directory.usableBytes()).isBetween(1L, directory.totalBytes()));
        assertThat(errors(ApiKeys.DESCRIBE_LOG_DIRS, 1, "{}")).containsOnly("NONE");
    }

    @Test
    void aRepeatedTypeIsListedOnce() throws Exception {
        assertThat(((ListConfigResourcesResponseData)
                                ask(ApiKeys.LIST_CONFIG_RESOURCES, 1, "{resourceTypes: [4, 4, 4]}"))
                        .configResources())
                .hasSize(1);
    }

    /** Kafka's collections take quadratic time for items with the same hash code. */
    @Test
    void namesWithOneHashCodeDoNotCollideInTheResponse() throws Exception {
        List<String> names = List.of("");
        for (int i = 0; i < 10; i++) {
            names = names.stream()
                    .flatMap(name -> List.of(name + "Aa", name + "BB").stream())
                    .toList();
        }
        assertThat(names.stream().map(String::hashCode).distinct()).hasSize(1);
        MetadataRequestData request = new MetadataRequestData()
                .setTopics(names.stream()
                        .map(name -> new MetadataRequestTopic().setName(name))
                        .toList());
        ClusterView view = new ClusterView(core, new ApiTimes(new Metrics(), System::nanoTime));
        MetadataResponseData response = view.ask(request, 12, MetadataResponseData.class);
        assertThat(response.topics().stream().map(Object::hashCode).distinct()).hasSizeGreaterThan(1_000);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            METADATA | topics | {name: 'NAME'}
            CREATE_TOPICS | topics | {name: 'NAME'}
            DELETE_TOPICS | topics | {name: 'NAME'}
            CREATE_PARTITIONS | topics | {name: 'NAME'}
            DELETE_RECORDS | topics | {name: 'NAME'}
            DESCRIBE_TOPIC_PARTITIONS | topics | {name: 'NAME'}
            OFFSET_FOR_LEADER_EPOCH | topics | {topic: 'NAME'}
            DESCRIBE_CONFIGS | resources | {resourceName: 'NAME'}
            ALTER_CONFIGS | resources | {resourceName: 'NAME'}
            INCREMENTAL_ALTER_CONFIGS | resources | {resourceName: 'NAME'}
            """)
    void onlyALargeRequestLeavesTheThreadsThatOtherClientsNeed(ApiKeys api, String field, String item)
            throws Exception {
        ClusterView view = new ClusterView(core, new ApiTimes(new Metrics(), System::nanoTime));
        AtomicInteger moved = new AtomicInteger();
        view.large = task -> {
            moved.incrementAndGet();
            task.run();
        };
        for (int count : List.of(1, 2_001)) {
            String items = IntStream.range(0, count)
                    .mapToObj(number -> item.replace("NAME", "absent-" + number))
                    .collect(Collectors.joining(", "));
            var _ = view.ask(Requests.request(api.id, "{" + field + ": [" + items + "]}"), 0, ApiMessage.class);
            assertThat(moved).hasValue(count == 1 ? 0 : 1);
        }
    }
}
