package io.millrace.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testing.Prerequisites;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code deploy/release.sh} in a small project, whose Maven prints the version that it sees and then fails. */
class ReleaseScriptTest {
    private static final String PROJECT = """
        mkdir -p docs examples deploy/{chart,conf,demo,docker,monitoring} integration-tests/clients proto/src/main/protobuf/millrace/{v1,backup}
        touch {README,CHANGELOG,CONTRIBUTING,SECURITY}.md LICENSE NOTICE deploy/chart/{Chart,values}.yaml deploy/conf/millrace.yaml
        cp "$0"/{release,maven}.sh deploy
        echo '<version>0.1.0-SNAPSHOT</version>' >pom.xml
        echo 'cd "$(dirname "$0")"; mkdir -p deploy/target/lib; touch deploy/target/lib/a.jar; echo millrace 1' >millrace
        echo 'echo "[ERROR] $(cat pom.xml)"; exit 1' >mvnw
        chmod +x millrace mvnw
        deploy/release.sh --no-try "$1"
        """;

    @TempDir
    Path directory;

    private String release(String version, int exitCode) throws Exception {
        Path log = directory.resolve("release.log");
        ProcessBuilder builder = new ProcessBuilder(
                        "bash",
                        "-ec",
                        PROJECT,
                        Path.of("../deploy").toRealPath().toString(),
                        version)
                .directory(Files.createDirectory(directory.resolve("project")).toFile())
                .redirectError(log.toFile());
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        Process release = builder.start();
        assertThat(release.waitFor(2, TimeUnit.MINUTES)).isTrue();
        assertThat(release.exitValue()).as(Files.readString(log)).isEqualTo(exitCode);
        return Files.readString(log);
    }

    @Test
    void buildsACopyWithTheVersionAndShowsWhyMavenFailed() throws Exception {
        Prerequisites.require(Files.exists(Path.of("/proc/self")), "The release needs GNU's tools");
        assertThat(release("v1.2.0-rc.1", 1)).contains("[ERROR] <version>1.2.0-rc.1</version>", "maven.sh");
        assertThat(directory.resolve("project/pom.xml")).content().contains("0.1.0-SNAPSHOT");
    }

    @ParameterizedTest
    @ValueSource(strings = {"latest", "1.2", "01.2.3", "1.2.3+4", "1.2.3-rc-1", "1.2.3/4"})
    void rejectsAVersionThatSomePackageCannotHave(String version) throws Exception {
        assertThat(release(version, 2)).contains("is not a valid version");
    }
}
