package io.millrace.it.deploy;

import static io.millrace.it.deploy.Shell.quote;

import io.millrace.testing.Checkout;
import io.millrace.testing.Prerequisites;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Starts real systems with the scripts of {@code integration-tests/lab}, in namespaces without a route out. An existing
 * engine or cluster is used only if a property names it.
 */
final class Lab {
    static final Path SCRIPTS = Checkout.root().resolve("integration-tests/lab");
    static final Path FOLDER = Checkout.root()
            .resolve(System.getProperty("millrace.lab", "target/lab"))
            .normalize();

    private Lab() {}

    /** Returns a shell on this machine, which uses neither the default Docker engine nor the default kubeconfig. */
    static Shell host(Path directory) {
        return onHost(directory, List.of());
    }

    /** Returns a shell in a new Debian 13 system. */
    static Shell box(Path directory) {
        require("node");
        return new Shell(
                directory, List.of(SCRIPTS.resolve("box").toString(), FOLDER.toString(), directory.toString()));
    }

    /** Returns a shell in which {@code new-user} runs a script on a Debian 13 that has only a JDK. */
    static Shell jdkOnly(Path directory) {
        require("jdk");
        return host(directory);
    }

    /** Returns a box in which {@code machine COMMAND} runs a command on a booted Debian 12. */
    static Shell systemd(Path directory) {
        require("machine");
        return started(box(directory), "start-systemd");
    }

    /** Returns a shell with a Docker engine. It may be the caller's, so a test must touch only what it creates. */
    static Shell docker(Path directory) {
        if (namedEngine().isEmpty()) {
            require("machine");
            return started(box(directory), "start-docker");
        }
        return started(host(directory), "docker version");
    }

    /** Returns a shell with Helm and an API server, but without controllers or nodes. */
    static Shell apiServer(Path directory) {
        require("tools");
        Shell shell = onHost(directory, List.of("unshare", "--net", "--pid", "--mount-proc", "--kill-child"));
        shell.define("export HOME=\"$WORK\" PATH=\"$LAB/tools/bin:$PATH\" no_proxy='*' NO_PROXY='*'");
        return started(shell, "LAB_ISOLATION=network start-api-server --disable-admission-plugins ServiceAccount");
    }

    /**
     * Returns a shell with a Kubernetes cluster, which may be the caller's. {@code load_image FILE} gives its nodes an
     * image, and {@code outside COMMAND} runs a command outside the pod network.
     */
    static Shell kubernetes(Path directory) {
        String kubeconfig = System.getProperty("millrace.lab.kubeconfig", "");
        if (kubeconfig.isEmpty()) {
            require("tools");
            Shell box = box(directory);
            box.define("load_image() { ctr --namespace k8s.io images import \"$1\"; }");
            box.define("outside() { ip netns exec outside \"$@\"; }");
            return started(box, "start-kubernetes");
        }
        String load = System.getProperty("millrace.lab.load", "");
        if (load.isEmpty()) {
            throw new IllegalArgumentException(
                    "millrace.lab.kubeconfig needs millrace.lab.load, a command that gives the"
                            + " nodes an image file, such as 'kind load image-archive'");
        }
        Shell shell = host(directory);
        shell.define("export KUBECONFIG=" + quote(Checkout.root().resolve(kubeconfig)));
        shell.define("load_image() { " + load + " \"$1\"; }");
        shell.define("outside() { \"$@\"; }");
        return started(shell, "kubectl get nodes");
    }

    private static Shell onHost(Path directory, List<String> wrapper) {
        Shell shell = new Shell(directory, wrapper);
        shell.define(
                "export WORK=" + quote(directory) + " LAB=" + quote(FOLDER) + " CHECKOUT=" + quote(Checkout.root()));
        shell.define("export DOCKER_HOST=" + quote(namedEngine().orElse("unix:///dev/null")));
        shell.define("""
                unset DOCKER_CONTEXT "${!HELM_@}"
                export KUBECONFIG="$WORK/.kube/config" XDG_CONFIG_HOME="$WORK/.config"
                export PATH="$CHECKOUT/integration-tests/lab/bin:$PATH:$LAB/tools/bin"
                """);
        return shell;
    }

    private static Optional<String> namedEngine() {
        return Optional.ofNullable(System.getProperty("millrace.lab.docker")).filter(engine -> !engine.isEmpty());
    }

    private static Shell started(Shell shell, String script) {
        try {
            shell.run(script);
            return shell;
        } catch (RuntimeException | AssertionError e) {
            shell.close();
            throw e;
        }
    }

    private static void require(String part) {
        Prerequisites.require(
                ProcessHandle.current().info().user().equals(Optional.of("root")), "The lab's namespaces need root");
        Prerequisites.require(
                Files.exists(FOLDER.resolve(part + ".installed")),
                "The lab is incomplete: run integration-tests/lab/install " + FOLDER + " " + part);
    }
}
