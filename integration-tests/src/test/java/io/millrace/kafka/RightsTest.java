package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.testing.FullStage;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Calls every API that the listener announces as a user without rights, for names and ids that exist and for others: the
 * responses are equal. An API that is in no table fails the test: add it.
 */
@FullStage
final class RightsTest {
    private static final short API_VERSIONS = 18;
    private static final short HANDSHAKE = 17;
    private static final short AUTHENTICATE = 36;

    /** The codes of refusals: topic, group, cluster, transactional ID, unknown topic id. */
    private static final List<Integer> REFUSALS = List.of(29, 30, 31, 53, 100);

    /** APIs that every user may call, or that need no login. Their responses contain only what the user may see. */
    private static final Map<Integer, String> OPEN = Map.ofEntries(
            Map.entry(17, "{mechanism: 'PLAIN'}"),
            Map.entry(22, "{transactionTimeoutMs: 1000}"),
            Map.entry(16, "{}"),
            Map.entry(18, "{}"),
            Map.entry(35, "{}"),
            Map.entry(36, "{}"),
            Map.entry(38, "{}"),
            Map.entry(39, "{}"),
            Map.entry(40, "{}"),
            Map.entry(41, "{}"),
            Map.entry(60, "{}"),
            Map.entry(66, "{}"));

    /** Requests for the resource NAME. */
    private static final Map<Integer, String> BY_NAME = byName();

    /** Requests for the topic with the id ID. */
    private static final Map<Integer, String> BY_ID = Map.of(
            1, "{topics: [{topicId: 'ID', partitions: [{partition: 0, currentLeaderEpoch: 99}]}]}",
            3, "{topics: [{topicId: 'ID', name: null}]}",
            20, "{topics: [{topicId: 'ID', name: null}]}");

    @TempDir
    static Path directory;

    private static SecuredBroker secured;
    private static String secretId;

    private static Map<Integer, String> byName() {
        String topic = "{topics: [{name: 'NAME', partitions: [{partitionIndex: 0, currentLeaderEpoch: 99}]}]}";
        String setting = "configs: [{name: 'retention.ms', value: '5000'}]";
        Map<Integer, String> all = new TreeMap<>();
        all.put(0, "{acks: -1, topicData: [{name: 'NAME', partitionData: [{index: 0, records: ''}]}]}");
        all.put(1, "{topics: [{topic: 'NAME', partitions: [{partition: 0, currentLeaderEpoch: 99}]}]}");
        all.put(2, topic);
        all.put(3, "{topics: [{name: 'NAME'}]}");
        all.put(8, "{groupId: 'NAME', topics: [{name: 'NAME', partitions: [{partitionIndex: 0}]}]}");
        all.put(9, "{groups: [{groupId: 'NAME', topics: [{name: 'NAME', partitionIndexes: [0]}]}]}");
        all.put(10, "{coordinatorKeys: ['NAME']}");
        all.put(
                11,
                "{groupId: 'NAME', sessionTimeoutMs: 30000, protocolType: 'consumer', protocols: [{name: 'range'}]}");
        all.put(12, "{groupId: 'NAME'}");
        all.put(13, "{groupId: 'NAME', members: [{memberId: 'm'}]}");
        all.put(14, "{groupId: 'NAME'}");
        all.put(15, "{groups: ['NAME']}");
        all.put(19, "{topics: [{name: 'NAME', numPartitions: 1, replicationFactor: 1}]}");
        all.put(20, "{topics: [{name: 'NAME'}]}");
        all.put(21, "{topics: [{name: 'NAME', partitions: [{partitionIndex: 0, offset: -1}]}]}");
        all.put(23, "{topics: [{topic: 'NAME', partitions: [{partition: 0, currentLeaderEpoch: 99}]}]}");
        all.put(24, "{v3AndBelowTransactionalId: 'NAME', v3AndBelowTopics: [{name: 'NAME', partitions: [0]}]}");
        all.put(25, "{transactionalId: 'NAME', groupId: 'NAME'}");
        all.put(26, "{transactionalId: 'NAME'}");
        all.put(27, "{markers: [{topics: [{name: 'NAME', partitionIndexes: [0]}]}]}");
        all.put(28, "{transactionalId: 'NAME', groupId: 'NAME', topics: [{name: 'NAME', partitions: [{}]}]}");
        String acl = "principal: 'User:eve', host: '*', operation: 3, permissionType: 3";
        all.put(29, "{resourceTypeFilter: 1, patternTypeFilter: 1, operation: 1, permissionType: 1}");
        all.put(30, "{creations: [{resourceType: 2, resourceName: 'NAME', resourcePatternType: 3, " + acl + "}]}");
        all.put(
                31,
                "{filters: [{resourceTypeFilter: 2, resourceNameFilter: 'NAME', patternTypeFilter: 3, operation: 1,"
                        + " permissionType: 1}]}");
        all.put(32, "{resources: [{resourceType: 2, resourceName: 'NAME'}]}");
        all.put(33, "{resources: [{resourceType: 2, resourceName: 'NAME', " + setting + "}]}");
        all.put(34, "{dirs: [{path: 'data', topics: [{name: 'NAME', partitions: [0]}]}]}");
        all.put(37, "{topics: [{name: 'NAME', count: 9}]}");
        all.put(42, "{groupsNames: ['NAME']}");
        all.put(43, "{topicPartitions: [{topic: 'NAME', partitions: [0]}]}");
        all.put(44, "{resources: [{resourceType: 2, resourceName: 'NAME', " + setting + "}]}");
        all.put(45, "{topics: [{name: 'NAME', partitions: [{replicas: [1]}]}]}");
        all.put(46, "{topics: [{name: 'NAME', partitionIndexes: [0]}]}");
        all.put(47, "{groupId: 'NAME', topics: [{name: 'NAME', partitions: [{partitionIndex: 0}]}]}");
        all.put(48, "{}");
        all.put(49, "{entries: [{entity: [{entityType: 'user', entityName: 'NAME'}]}]}");
        all.put(50, "{users: [{name: 'NAME'}]}");
        all.put(51, "{deletions: [{name: 'NAME', mechanism: 1}]}");
        all.put(55, "{topics: [{topicName: '__cluster_metadata', partitions: [{partitionIndex: 0}]}]}");
        all.put(61, "{topics: [{name: 'NAME', partitionIndexes: [0]}]}");
        all.put(65, "{transactionalIds: ['NAME']}");
        all.put(74, "{resourceTypes: [2]}");
        all.put(75, "{topics: [{name: 'NAME'}]}");
        all.put(68, "{groupId: 'NAME', memberId: 'm', memberEpoch: 1}");
        all.put(69, "{groupIds: ['NAME']}");
        all.put(76, "{groupId: 'NAME', memberId: 'm', memberEpoch: 1}");
        all.put(77, "{groupIds: ['NAME']}");
        all.put(78, "{groupId: 'NAME', memberId: 'm'}");
        all.put(79, "{groupId: 'NAME', memberId: 'm'}");
        all.put(90, "{groups: [{groupId: 'NAME'}]}");
        all.put(91, "{groupId: 'NAME'}");
        all.put(92, "{groupId: 'NAME'}");
        return all;
    }

    @BeforeAll
    static void start() throws Exception {
        secured = SecuredBroker.startWithKafka(directory);
        secured.user("ann", true);
        secured.user("eve", false);
        secured.user("secret", false);
        try (Admin admin = Admin.create(secured.kafkaConfig("PLAIN", "ann", SecuredBroker.PASSWORD))) {
            secretId = admin.createTopics(List.of(new NewTopic("secret", 1, (short) 1)))
                    .topicId("secret")
                    .get(30, TimeUnit.SECONDS)
                    .toString();
            admin.fenceProducers(List.of("secret")).all().get(30, TimeUnit.SECONDS);
            admin.alterConsumerGroupOffsets("secret", Map.of(new TopicPartition("secret", 0), new OffsetAndMetadata(0)))
                    .all()
                    .get(30, TimeUnit.SECONDS);
        }
    }

    @AfterAll
    static void stop() {
        secured.close();
    }

    private static Socket eve() throws Exception {
        return connect("eve");
    }

    private static Socket connect(String user) throws Exception {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), secured.broker.kafkaPort());
        socket.setSoTimeout(30_000);
        var _ = Requests.ask(socket, HANDSHAKE, (short) 1, Requests.request(HANDSHAKE, "{mechanism: 'PLAIN'}"));
        String login = Base64.getEncoder()
                .encodeToString(("\0" + user + "\0" + SecuredBroker.PASSWORD).getBytes(StandardCharsets.UTF_8));
        assertThat(Requests.ask(
                                socket,
                                AUTHENTICATE,
                                (short) 2,
                                Requests.request(AUTHENTICATE, "{authBytes: '" + login + "'}"))
                        .toString())
                .contains("errorCode=0");
        return socket;
    }

    /** Returns the highest version of each API. */
    private static Map<Integer, Short> announced() throws Exception {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), secured.broker.kafkaPort())) {
            ApiMessage answer = Requests.ask(socket, API_VERSIONS, (short) 0, Requests.request(API_VERSIONS, "{}"));
            Map<Integer, Short> versions = new TreeMap<>();
            ((ApiVersionsResponseData) answer)
                    .apiKeys()
                    .forEach(api -> versions.put((int) api.apiKey(), api.maxVersion()));
            return versions;
        }
    }

    private static String answer(int api, short version, String json) throws Exception {
        try (Socket socket = eve()) {
            return Requests.ask(socket, (short) api, version, Requests.request((short) api, json))
                    .toString();
        }
    }

    @Test
    void knowsEveryApi() throws Exception {
        TreeSet<Integer> known = new TreeSet<>(OPEN.keySet());
        known.addAll(BY_NAME.keySet());
        assertThat(announced().keySet())
                .as("APIs that the listener announces; add a new one to a table of this test")
                .containsExactlyElementsOf(known);
    }

    @TestFactory
    Stream<DynamicTest> refusesByName() throws Exception {
        Map<Integer, Short> versions = announced();
        return BY_NAME.entrySet().stream()
                .map(each -> DynamicTest.dynamicTest("API " + each.getKey(), () -> {
                    // Later versions of Fetch have ids only.
                    short version = each.getKey() == 1 ? 12 : Objects.requireNonNull(versions.get(each.getKey()));
                    String known =
                            answer(each.getKey(), version, each.getValue().replace("NAME", "secret"));
                    String unknown =
                            answer(each.getKey(), version, each.getValue().replace("NAME", "absent"));
                    assertThat(errors(known)).isNotEmpty().isSubsetOf(REFUSALS);
                    assertThat(known.replace("secret", "absent")).isEqualTo(unknown);
                }));
    }

    @TestFactory
    Stream<DynamicTest> refusesById() throws Exception {
        Map<Integer, Short> versions = announced();
        String absent = Uuid.randomUuid().toString();
        return BY_ID.entrySet().stream()
                .map(each -> DynamicTest.dynamicTest("API " + each.getKey(), () -> {
                    short version = Objects.requireNonNull(versions.get(each.getKey()));
                    String known =
                            answer(each.getKey(), version, each.getValue().replace("ID", secretId));
                    String unknown =
                            answer(each.getKey(), version, each.getValue().replace("ID", absent));
                    assertThat(errors(known)).containsExactly(100);
                    assertThat(known.replace(secretId, absent)).isEqualTo(unknown);
                }));
    }

    /** Returns the errors in a response, without 0. */
    private static Set<Integer> errors(String response) {
        Set<Integer> errors = new TreeSet<>();
        Matcher found = Pattern.compile("[eE]rrorCode=(-?\\d+)").matcher(response);
        while (found.find()) {
            errors.add(Integer.valueOf(found.group(1)));
        }
        errors.remove(0);
        return errors;
    }

    @TestFactory
    Stream<DynamicTest> showsNothing() throws Exception {
        Map<Integer, Short> versions = announced();
        return OPEN.entrySet().stream()
                .filter(each -> each.getKey() != HANDSHAKE && each.getKey() != AUTHENTICATE)
                .map(each -> DynamicTest.dynamicTest(
                        "API " + each.getKey(),
                        () -> assertThat(answer(
                                        each.getKey(),
                                        Objects.requireNonNull(versions.get(each.getKey())),
                                        each.getValue()))
                                .doesNotContain("secret")));
    }

    @Test
    void showsNoTopic() throws Exception {
        assertThat(answer(3, (short) 12, "{topics: null}")).doesNotContain("secret");
    }

    @Test
    void refusesToDeleteABrokerConfig() throws Exception {
        String deletion =
                "{resources: [{resourceType: 4, resourceName: '1', configs: [{name: 'x', configOperation: 1}]}]}";
        assertThat(errors(answer(44, (short) 1, deletion))).containsExactly(31);
    }

    @Test
    void aShareSessionIsFoundOnlyForItsUser() throws Exception {
        secured.user("bob", true);
        try (Socket own = connect("ann");
                Socket same = connect("ann");
                Socket other = connect("bob")) {
            assertThat(shareErrors(own, 78, 0)).isEmpty();
            assertThat(shareErrors(other, 79, 1)).containsExactly(122);
            assertThat(shareErrors(same, 79, 1)).isEmpty();
        }
    }

    private static Set<Integer> shareErrors(Socket socket, int api, int epoch) throws Exception {
        ApiMessage request =
                Requests.request((short) api, "{groupId: 'g', memberId: 'm', shareSessionEpoch: " + epoch + "}");
        return errors(Requests.ask(socket, (short) api, (short) 1, request).toString());
    }

    @Test
    void refusesATransactionalId() throws Exception {
        assertThat(errors(answer(10, (short) 5, "{keyType: 1, coordinatorKeys: ['secret']}")))
                .containsExactly(53);
        assertThat(errors(answer(22, (short) 5, "{transactionalId: 'secret', transactionTimeoutMs: 1000}")))
                .containsExactly(53);
        assertThat(
                        errors(
                                answer(
                                        0,
                                        (short) 12,
                                        "{transactionalId: 'secret', acks: -1, topicData: [{name: 't', partitionData: [{records: ''}]}]}")))
                .containsExactly(53);
    }
}
