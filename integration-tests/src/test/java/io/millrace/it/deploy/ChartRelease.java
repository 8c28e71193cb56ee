package io.millrace.it.deploy;

import static io.millrace.it.deploy.Shell.quote;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.it.manual.ManualPage;
import java.util.List;
import java.util.UUID;

/**
 * The release {@code millrace} of the manual, in a new namespace {@code $NS} that enforces the Pod Security Standard
 * "restricted". It prepares a shell for the manual's commands, and removes the namespace when that shell closes.
 */
final class ChartRelease {
    private static final ManualPage PAGE = ManualPage.of("operate/kubernetes.md");

    /** Commands that call a broker run in the pod {@code client}. Each installation also gets the files in {@code values}. */
    private static final String COMMANDS = """
            kubectl() { command kubectl --namespace $NS "$@"; }
            client() { kubectl exec -i client -- "$@"; }
            share_authority() { tar -c certs/ca.pem | client tar -x; }
            millrace() {
              if [ "$1" = cert ]; then "$LAUNCHER" "$@" && share_authority; else client millrace "$@"; fi
            }
            helm() {
              local files=(values/*)
              case " $* " in *" install "* | *" template "*) set -- "$@" "${files[@]/#/--values=}" ;; esac
              command helm --namespace $NS "$@"
            }
            upgrade() { helm upgrade millrace deploy/chart --reset-then-reuse-values "$@"; }
            """;

    private static final String CLIENT_POD = """
            kubectl create -f - <<END
            apiVersion: v1
            kind: Pod
            metadata: {name: client}
            spec:
              enableServiceLinks: false
              terminationGracePeriodSeconds: 0
              securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
              volumes: [{name: work, emptyDir: {}}]
              containers:
                - name: client
                  image: localhost/millrace:$TAG
                  imagePullPolicy: Never
                  command: [sleep, "7200"]
                  workingDir: /work
                  env: [{name: XDG_CONFIG_HOME, value: /work/config}]
                  resources: {requests: {cpu: 200m}}
                  volumeMounts: [{name: work, mountPath: /work}]
                  securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
            END
            kubectl wait pod/client --for=condition=Ready --timeout=3m
            """;

    /** These values fit all brokers on one small node. The previous chart knows them too. */
    private static final String SMALL = """
            image: {repository: localhost/millrace, pullPolicy: Never}
            resources: {requests: {cpu: 200m, memory: 512Mi}}
            minReadySeconds: 2
            antiAffinity: preferred
            settings: {storage.shards: 1, cluster.balance-delay: 10s, cluster.balance-disk-percent: 100}
            """;

    private final Shell shell;
    private final String namespace = "test-" + UUID.randomUUID().toString().substring(0, 8);

    ChartRelease(Shell shell) {
        this.shell = shell;
        Packages current = Packages.current();
        shell.define("NS=" + namespace + " TAG=" + current.tag() + " LAUNCHER="
                + quote(current.home().resolve("millrace")));
        shell.define(COMMANDS);
        shell.write("password", Shell.PASSWORD + "\n");
        values("small", SMALL);
        useImage(current);
        shell.run("kubectl create namespace $NS");
        shell.onClose("helm uninstall millrace --ignore-not-found; kubectl delete namespace $NS --wait=false");
        String recorder = shell.run("setsid record-pods $NS >/dev/null & echo $!");
        shell.onClose("kill -- -" + recorder);
        shell.run("""
                mkdir deploy
                cp -r "$CHECKOUT/deploy/chart" deploy
                kubectl label namespace $NS pod-security.kubernetes.io/enforce=restricted
                kubectl wait serviceaccount/default --for=create --timeout=2m
                """);
        shell.run(CLIENT_POD);
    }

    /** Adds a file of values to the installation. */
    void values(String name, String yaml) {
        shell.write("values/" + name + ".yaml", yaml);
    }

    /** Selects the image for the installation. {@code $TAG} remains that of this checkout. */
    void useImage(Packages packages) {
        shell.run("load_image " + quote(packages.imageArchive()));
        values("image", "image: {tag: " + packages.tag() + "}");
    }

    /** Returns commands of the manual, for this namespace and the local image. */
    String block(String heading, int number) {
        return PAGE.block(heading, number)
                .replace("kubectl create namespace logs\n", "")
                .replace("-n logs ", "-n " + namespace + " ")
                .replace(".logs.svc", "." + namespace + ".svc")
                .replace("registry.example/", "localhost/");
    }

    String follow(String heading, int number) {
        return shell.follow(block(heading, number));
    }

    /** Logs the client pod in as {@code ann}, and gives later workloads a token. */
    void logIn() {
        follow("Install the chart", 2);
        shell.run("client bash -c 'millrace token create --user ann --days 1 >token'");
    }

    /** Creates a topic, and starts writing to it. */
    Writes startWrites(String topic) {
        shell.run("millrace topic create " + topic + " --partitions " + PodWorkload.PARTITIONS);
        return new Writes(shell, topic);
    }

    /** Waits until the rollout has ended, and the cluster reports no problem. Returns its status. */
    String awaitHealthy() {
        shell.run("kubectl rollout status statefulset/millrace");
        shell.await("millrace cluster status >status.txt || { cat status.txt; false; }");
        return shell.run("cat status.txt");
    }

    /** Returns a field of each broker's pod. */
    List<String> pods(String field) {
        return List.of(
                shell.run("kubectl get pods -l app.kubernetes.io/name=millrace -o 'jsonpath={.items[*]." + field + "}'")
                        .split(" "));
    }

    /** Returns IDs that change whenever a broker restarts. */
    List<String> containers() {
        return pods("status.containerStatuses[0].containerID");
    }

    /** Attempts an upgrade that must fail and change nothing. Returns the reason, as the manual shows it. */
    String refusalOf(String options) {
        String generation = "kubectl get statefulset millrace -o 'jsonpath={.metadata.generation}'";
        String before = shell.run(generation);
        assertThat(shell.attempt("upgrade --set guard.timeoutSeconds=3 " + options)
                        .exitCode())
                .as("the exit code of Helm")
                .isNotZero();
        assertThat(shell.run(generation))
                .as("the generation of the StatefulSet")
                .isEqualTo(before);
        return follow("Upgrade", 2);
    }

    /** Waits until a broker presents the certificate of a file. */
    void awaitCertificate(int broker, String file) {
        shell.run("pod=millrace-" + (broker - 1) + " file=" + file + "\n" + """
                presents() (
                  exec 3< <(exec kubectl --namespace $1 port-forward $2 :7070)
                  trap "kill $!" EXIT
                  read -r _ _ address _ <&3
                  [ "$(openssl s_client -connect $address -servername millrace -alpn h2 | openssl x509)" = "$(openssl x509 -in $3)" ]
                )
                export -f presents
                within 240 presents $NS $pod $file
                """);
    }
}
