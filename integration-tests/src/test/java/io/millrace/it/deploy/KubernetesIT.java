package io.millrace.it.deploy;

import static io.millrace.it.deploy.Shell.quote;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.millrace.testing.Deployment;
import io.millrace.testing.Exclusive;
import io.millrace.testing.Nightly;
import io.millrace.testing.Release;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the procedures of {@code docs/operate/kubernetes.md} on real Kubernetes. The scenarios are independent. */
@Nightly
@Deployment
@Exclusive
final class KubernetesIT {
    private static final String INSTALL = "Install the chart";

    /** These values shorten a rollout. */
    private static final String FAST = """
            extraEnv: [{name: MILLRACE_JAVA_OPTS, value: "-XX:TieredStopAtLevel=1"}]
            probes: {startup: {periodSeconds: 1}, readiness: {periodSeconds: 2}}
            """;

    private static final String CREATE_CERTIFICATES = """
            b=millrace-brokers.$NS.svc
            millrace cert create --kubernetes millrace-tls --also millrace.$NS.svc --brokers 1=millrace-0.$b,2=millrace-1.$b,3=millrace-2.$b
            kubectl apply -f certs/millrace-tls.yaml
            """;

    private static final String CREATE_ADMINISTRATOR =
            "kubectl exec -i millrace-0 -- millrace user create ann --admin <password";

    /** The names are those that the chart requests from cert-manager. Only the clients' certificate has the node's address. */
    private static final String ISSUE_SECRETS = """
            for id in 1 2 3; do
              hosts=DNS:millrace-$((id - 1)).millrace-brokers.$NS.svc,DNS:millrace.$NS.svc,DNS:millrace,DNS:localhost,IP:127.0.0.1
              issue-secret ca broker-$id URI:millrace:broker:$id,$hosts | kubectl apply -f -
            done
            issue-secret public clients IP:$NODE | kubectl apply -f -
            share_authority
            """;

    private Shell shell;
    private ChartRelease release;

    @BeforeEach
    void start(@TempDir Path directory) {
        shell = Lab.kubernetes(directory);
        release = new ChartRelease(shell);
    }

    @AfterEach
    void stop() {
        if (shell != null) {
            shell.close();
        }
    }

    @Test
    void thePreviousReleaseUpgradesAndNoRolloutStopsASecondBroker() {
        Packages previous = Packages.previous();
        release.useImage(previous);
        shell.run(CREATE_CERTIFICATES);
        shell.run("helm install millrace " + quote(previous.deploy().resolve("chart"))
                + " --wait --set tls.secret=millrace-tls,heap=512m");
        shell.run(CREATE_ADMINISTRATOR);
        release.logIn();
        shell.write("fast.yaml", FAST);

        try (Writes writes = release.startWrites("steps")) {
            writes.step("Upgrade from " + Release.LATEST, 2, () -> {
                shell.follow(release.block("Upgrade", 1).strip() + " --set image.tag=$TAG");
                release.awaitHealthy();
                assertThat(release.pods("spec.containers[0].image"))
                        .containsOnly(Packages.current().image());
                shell.run("millrace cluster finalize");
            });
            writes.step("Pod 0 fails, and a rollout is refused", 2, () -> {
                breakFirstPod();
                assertThat(release.refusalOf("-f fast.yaml")).contains("Broker 1 (pod millrace-0)", "Refused");
            });
            writes.step("A forced rollout waits for pod 0", 2, () -> {
                shell.run("upgrade -f fast.yaml --no-hooks");
                shell.run("kubectl wait pod/millrace-2 '--for=jsonpath={.metadata.deletionTimestamp}' --timeout=2m");
                shell.run("kubectl delete pod millrace-0");
                release.awaitHealthy();
            });
            writes.step("Pod 0 fails, and an upgrade repairs it", 2, () -> {
                breakFirstPod();
                release.follow("Repair a pod with an upgrade", 1);
                release.awaitHealthy();
                assertThat(release.pods("spec.containers[0].resources.limits.memory"))
                        .containsOnly("3Gi");
            });
        }
        assertIntact();
    }

    @Test
    void oneSeedGrowsLosesItsVolumeAndShrinks() {
        // An upgrade of the chart alone keeps the image, so the chart must also run the previous one.
        release.useImage(Packages.previous());
        release.values("fast", FAST);
        shell.run(CREATE_CERTIFICATES);
        shell.run("helm install millrace deploy/chart --wait --set tls.secret=millrace-tls,replicas=1,seeds=1");
        shell.run(CREATE_ADMINISTRATOR);
        shell.run("upgrade --wait --set image.tag=$TAG");
        release.logIn();
        shell.run("millrace cluster finalize");

        try (Writes writes = release.startWrites("steps")) {
            writes.step("Grow from 1 to 3", 1, () -> {
                shell.run("upgrade --wait --set replicas=3; millrace cluster replication 3 --wait");
                awaitDataShards(3);
            });
            writes.step("Delete pod 0 with its volume", 2, () -> {
                String volume = "kubectl get pvc data-millrace-0 -o 'jsonpath={.spec.volumeName}'";
                String cluster = "kubectl exec millrace-0 -- millrace cluster status | grep '^cluster '";
                String lostVolume = shell.run(volume);
                String id = release.awaitHealthy().lines().findFirst().orElseThrow();
                release.follow("Replace a volume", 1);
                release.awaitHealthy();
                assertThat(shell.run(volume)).isNotEqualTo(lostVolume);
                assertThat(shell.attempt(cluster).out().strip()).isEqualTo(id);
            });
            List<String> containers = release.containers();
            writes.step("Grow from 3 to 4", 3, () -> {
                release.follow("Scale", 1);
                awaitDataShards(4);
            });
            writes.step(
                    "Shrinking without a drain is refused",
                    4,
                    () -> assertThat(release.refusalOf("--set replicas=3"))
                            .contains("Broker 4 would be removed, but is not drained"));
            writes.step("Drain, and shrink from 4 to 3", 3, () -> {
                release.follow("Scale", 2);
                awaitDataShards(3);
                assertThat(release.containers()).isEqualTo(containers);
            });
            writes.step("Add the removed broker again", 3, () -> {
                release.follow("Scale", 3);
                awaitDataShards(4);
            });
            writes.step("Renew the certificates of tls.secret", 4, () -> {
                release.follow("Renew the certificates", 1);
                IntStream.rangeClosed(1, 4).forEach(id -> release.awaitCertificate(id, "certs/" + id + "/broker.pem"));
            });
            assertThat(release.containers()).containsAll(containers);
        }
        assertIntact();
    }

    @Test
    void oneInstallationGivesASecuredClusterWithRacks() {
        release.values("racks", "rackFromNode: true");
        assertThat(release.follow(INSTALL, 1)).contains("All brokers are ready");
        release.logIn();
        assertAll(
                this::assertSecured,
                this::assertRacksAreZones,
                () -> assertThat(shell.run("kubectl logs millrace-0")).contains("optimizing (C2)"),
                () -> shell.run("""
                        seq 600 | millrace produce orders - --format lines --quiet
                        millrace consume orders --from start --quiet | sort -n | diff - <(seq 600)
                        """));

        // The lab's volumes cannot expand, so this omits the loop that resizes the claims.
        List<String> containers = release.containers();
        shell.follow(release.block("Grow the volumes", 1).split("\ndone\n")[1]);
        release.awaitHealthy();
        assertThat(release.containers()).isEqualTo(containers);

        release.follow("Uninstall", 1);
        assertThat(shell.run("kubectl get pvc -o name").lines()).hasSize(3);
        release.follow("Uninstall", 2);
        shell.await("kubectl get all,pvc -o name | diff - <(echo pod/client)");
    }

    @Test
    void renderedManifestsServeOutsideClientsAndRenewTheirCertificates() {
        String node = shell.run("kubectl get pod client -o 'jsonpath={.status.hostIP}'");
        shell.define("NODE=" + node);
        release.values("fast", FAST);
        release.values("outside", release.block("Connect from outside", 2).replace("nodes.example.org", node));
        shell.write("values.yaml", """
                tls: {secretPrefix: broker, clients: {secret: clients}}
                admin: {user: ann, secret: millrace-admin}
                topics: [{name: orders, partitions: 6}, {name: before, partitions: 6}, {name: after, partitions: 6}]
                """);
        shell.run(ISSUE_SECRETS + "kubectl create secret generic millrace-admin --from-file=password");
        shell.run("helm template millrace deploy/chart -f values.yaml | kubectl apply -f -");
        shell.run("kubectl rollout status statefulset/millrace");
        release.logIn();
        List<String> containers = release.containers();

        try (Writes writes = new Writes(shell, "orders")) {
            assertAll(
                    this::assertSecured,
                    () -> writes.step("Connect from outside", 3, () -> assertOutsideClientsWork("before")),
                    () -> writes.step("Renew the Secrets of cert-manager", 3, () -> {
                        shell.run(ISSUE_SECRETS);
                        IntStream.rangeClosed(1, 3)
                                .forEach(id -> release.awaitCertificate(id, "certs/broker-" + id + ".crt"));
                        shell.await("""
                                for port in 30001 30002 30003; do
                                  diff certs/clients.crt <(outside openssl s_client -connect $NODE:$port | openssl x509)
                                done
                                """);
                        assertOutsideClientsWork("after");
                    }),
                    () -> writes.step("Apply the manifests again", 3, () -> {
                        release.follow("Deploy without a Helm release", 1);
                        release.awaitHealthy();
                    }));
        }
        assertThat(release.containers()).isEqualTo(containers);
        assertIntact();
    }

    @Test
    void aRunningReleaseBecomesSecured() {
        String heading = "Secure a running release";
        String readOpenTopic = "millrace consume open --from start --quiet | LC_ALL=C sort | cksum";
        release.values("fast", FAST);
        release.follow(INSTALL, 3);
        shell.run("millrace context set open --bootstrap millrace.$NS.svc:7070 --use");
        try (Writes writes = release.startWrites("open")) {
            writes.step("Secure a release, steps 1 to 3", 2, () -> release.follow(heading, 1));
        }
        String records = shell.run(readOpenTopic);
        release.logIn();
        Shell.Result check = shell.attempt("millrace cluster secure --check");
        assertThat(check.out()).contains(PodWorkload.CLIENT_ID);
        assertThat(check.exitCode()).isNotZero();

        try (Writes writes = release.startWrites("secured")) {
            writes.step("Secure a release, step 4", 2, () -> release.follow(heading, 2));
        }
        assertThat(shell.run(readOpenTopic)).isEqualTo(records);
        assertThat(shell.run("grep ' millrace-[0-9] ' pods.log"))
                .as("the states of gracefully stopped pods")
                .contains("Completed")
                .doesNotContain("Error");
        assertSecured();
        assertIntact();
    }

    /** Stops broker 1 until its pod is deleted, by giving the pod an image that does not exist. */
    private void breakFirstPod() {
        shell.run("""
                kubectl set image pod/millrace-0 broker=localhost/millrace:missing
                kubectl wait pod/millrace-0 '--for=jsonpath={.status.containerStatuses[0].state.waiting.reason}' --timeout=4m
                """);
    }

    private void awaitDataShards(int count) {
        Awaitility.await()
                .atMost(Duration.ofMinutes(10))
                .pollInSameThread()
                .pollInterval(Duration.ofSeconds(3))
                .untilAsserted(() -> assertThat(release.awaitHealthy().lines())
                        .filteredOn(line -> line.matches(" *\\d+ +data .*"))
                        .hasSize(count));
    }

    private void assertIntact() {
        assertThat(release.pods("status.containerStatuses[0].restartCount"))
                .as("restarts")
                .containsOnly("0");
        assertThat(shell.run("cat pods.log")).contains("Running").doesNotContain("OOMKilled");
        assertThat(shell.attempt("grep -E 'HALT|OutOfMemoryError' pods/*.log").output())
                .isEmpty();
        assertThat(shell.run("cat events.log"))
                .contains("Started")
                .doesNotContain("failed liveness probe", "failed startup probe", "FailedPreStopHook");
        shell.run("millrace verify --deep");
    }

    private void assertSecured() {
        String stranger = "! client env XDG_CONFIG_HOME=/work/stranger millrace topic list 2>&1 --bootstrap ";
        for (int pod = 0; pod < 3; pod++) {
            assertThat(shell.run(stranger + "millrace-" + pod + ".millrace-brokers.$NS.svc:7070 --ca certs/ca.pem"))
                    .contains("requires a login");
        }
        assertThat(shell.run(stranger + "millrace.$NS.svc:7070 --timeout 5")).contains("TLS");
    }

    private void assertRacksAreZones() {
        String status = release.awaitHealthy();
        List<String> nodes = release.pods("spec.nodeName");
        for (int pod = 0; pod < 3; pod++) {
            String zone = shell.run("kubectl get node " + nodes.get(pod)
                    + " -o 'jsonpath={.metadata.labels.topology\\.kubernetes\\.io/zone}'");
            assertThat(zone).isNotEmpty();
            assertThat(status).containsPattern("millrace-" + pod + "\\S+:7070 +" + Pattern.quote(zone) + " ");
        }
    }

    /** Both clients trust only the authority of the clients' certificate. */
    private void assertOutsideClientsWork(String topic) {
        assertAll(
                () -> shell.run("topic=" + topic + "\n" + """
                        kafka() {
                          outside timeout 90 kcat -b $NODE:30000 -t $topic -X security.protocol=SASL_SSL -X ssl.ca.location=certs/public.pem \\
                            -X sasl.mechanism=SCRAM-SHA-512 -X sasl.username=ann -X "sasl.password=$(<password)" "$@"
                        }
                        kafka -L | grep -oP ' at \\K\\S+' | sort | diff - <(printf '%s\\n' $NODE:3000{1,2,3})
                        seq 600 | sed 's/.*/&:&/' | kafka -P -K : -X enable.idempotence=true
                        kafka -C -e -q | sort -n | diff - <(seq 600)
                        """),
                () -> assertThat(shell.run("""
                        outside /usr/bin/python3 - $NODE "$(<password)" <<END
                        import pika, ssl, sys
                        host, password = sys.argv[1:]
                        tls = pika.SSLOptions(ssl.create_default_context(cafile="certs/public.pem"), host)
                        login = pika.PlainCredentials("ann", password)
                        with pika.BlockingConnection(pika.ConnectionParameters(host, 30072, credentials=login, ssl_options=tls)) as connection:
                            channel = connection.channel()
                            channel.confirm_delivery()
                            channel.queue_declare("jobs", durable=True)
                            channel.basic_publish("", "jobs", "from outside")
                            print(next(channel.consume("jobs", auto_ack=True))[2].decode())
                        END
                        """)).isEqualTo("from outside"));
    }
}
