package io.millrace.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.doctor.Finding.Verdict;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What is judged good, and what bad: all that is, comes with advice. */
class DoctorTest {
    private static final long GIB = 1L << 30;

    private static void bad(Finding finding, String found) {
        judged(finding, Verdict.BAD, found);
    }

    private static void warning(Finding finding, String found) {
        judged(finding, Verdict.WARNING, found);
    }

    private static void judged(Finding finding, Verdict verdict, String found) {
        assertThat(finding.verdict()).as("%s", finding).isEqualTo(verdict);
        assertThat(finding.found()).contains(found);
        assertThat(finding.advice()).isNotEmpty();
    }

    private static void ok(Finding finding) {
        assertThat(finding.verdict()).as("%s", finding).isEqualTo(Verdict.OK);
        assertThat(finding.advice()).isEmpty();
    }

    @Test
    void judgesTheJava() {
        ok(JavaVersion.judge(Runtime.Version.parse("25.0.3+9")));
        warning(JavaVersion.judge(Runtime.Version.parse("31")), "Java 31");
    }

    @Test
    void judgesTheHardLimitOfOpenFiles() {
        assertThat(OpenFiles.judge("Max processes 1 2 processes\n")).isEmpty();
        ok(limit("1024                 1048576"));
        ok(limit("1024                 unlimited"));
        warning(limit("1024                 20000"), "up to 20,000");
        bad(limit("1024                 1024"), "up to 1,024");
    }

    private static Finding limit(String softAndHard) {
        Optional<Finding> finding =
                OpenFiles.judge("Limit   Soft Limit   Hard Limit   Units\nMax open files            " + softAndHard
                        + "              files     \n");
        return finding.orElseThrow();
    }

    @Test
    void judgesRoomOnTheDisk() {
        Path data = Path.of("/data");
        ok(Disk.judgeRoom(50 * GIB, 100 * GIB, "ext4", data));
        warning(Disk.judgeRoom(5 * GIB, 100 * GIB, "ext4", data), "5.37 GB free of 107 GB (ext4) for /data");
        bad(Disk.judgeRoom(GIB - 1, 100 * GIB, "ext4", data), "1.07 GB free");
        bad(Disk.judgeRoom(50 * GIB, 100 * GIB, "tmpfs", data), "tmpfs");
        warning(Disk.judgeRoom(50 * GIB, 100 * GIB, "nfs4", data), "nfs4");
    }

    @Test
    void judgesHowLongForcesTake() {
        ok(Disk.judgeForces(new long[] {300, 400, 900}));
        warning(Disk.judgeForces(new long[] {8_000, 9_000, 11_000}), "9.00 ms, p99 11 ms");
        bad(Disk.judgeForces(new long[] {300, 400, 300_000}), "p99 300 ms");
        warning(Disk.judgeForces(new long[] {1, 2, 3}), "0.00 ms");
    }

    @Test
    void measuresTheDiskOfAFolderThatIsNotThereYet(@TempDir Path folder) {
        assertThat(Disk.look(folder.resolve("a/b"), System::nanoTime))
                .extracting(Finding::subject)
                .containsExactly("disk", "disk");
        assertThat(folder).isEmptyDirectory();
    }

    @Test
    void judgesPorts() {
        ok(Ports.judge(port -> true, false));
        ok(Ports.judge(port -> false, true));
        warning(Ports.judge(port -> port != 7071, false), "7071 is in use");
    }

    private static BrokerLook look(int id, String failure, String version, @Nullable Duration ahead) {
        return new BrokerLook(id, "b" + id + ":7070", failure, Duration.ofMillis(2), version, ahead, false);
    }

    @Test
    void judgesBrokersThatAreWell() {
        assertThat(Brokers.judge(List.of(look(1, "", "1.0", Duration.ofMillis(20)), look(2, "", "1.0", null)), "1.0"))
                .allSatisfy(DoctorTest::ok)
                .extracting(Finding::subject)
                .containsExactly("broker", "broker", "versions", "clock");
    }

    @Test
    void judgesBrokersThatAreNot() {
        List<Finding> findings = Brokers.judge(
                List.of(
                        look(1, "", "1.0", Duration.ofSeconds(-2)),
                        look(2, "", "1.1", Duration.ofHours(1)),
                        look(3, "refused", "", null)),
                "1.0");
        bad(findings.get(2), "broker 3 at b3:7070 is not responding: refused");
        warning(findings.get(3), "1.0 and 1.1");
        warning(findings.get(4), "broker 1 is 2.0 s behind this machine");
        bad(findings.get(5), "broker 2 is 1 h 00 min ahead of this machine");
        warning(Brokers.judge(List.of(look(1, "", "1.1", null)), "1.0").get(1), "this tool is version 1.0");
    }

    @Test
    void advisesToStopASecondCluster() {
        Finding finding = Brokers.judge(List.of(BrokerLook.foreign(1, "b1:7070", "other")), "1.0")
                .get(0);

        bad(finding, "a broker of cluster other has its address");
        assertThat(finding.advice()).contains("Stop it").doesNotContain("open its port");
    }

    @Test
    void triesTheAddressesOfKafkasClients() throws Exception {
        String address;
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            address = "127.0.0.1:" + listener.getLocalPort();
            ok(KafkaAddresses.look(1, address, Duration.ofSeconds(10)));
        }
        warning(
                KafkaAddresses.look(1, address, Duration.ofSeconds(10)),
                "broker 1 advertises the Kafka address " + address);
    }

    @Test
    void aSlowResponseIsNotMistakenForAWrongClock() {
        Duration roundTrip = Duration.ofMillis(1020);
        List<BrokerLook> looks = List.of(
                new BrokerLook(1, "b1:7070", "", roundTrip, "1.0", Duration.ofMillis(503), false),
                new BrokerLook(2, "b2:7070", "", roundTrip, "1.0", Duration.ofMillis(1100), false));

        assertThat(Brokers.judge(looks, "1.0"))
                .filteredOn(finding -> finding.subject().equals("clock"))
                .extracting(Finding::verdict)
                .containsExactly(Verdict.OK, Verdict.WARNING);
    }
}
