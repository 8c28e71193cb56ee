package io.millrace.broker.login;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.StringReader;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class AdminTokenTest {
    @Test
    void namesAnAddressThatItsOwnMachineReaches() {
        assertThat(AdminToken.address("0.0.0.0", 7070)).isEqualTo("127.0.0.1:7070");
        assertThat(AdminToken.address("127.0.0.1", 7070)).isEqualTo("127.0.0.1:7070");
        assertThat(AdminToken.address("192.0.2.1", 7070)).isEqualTo("192.0.2.1:7070");
        assertThat(AdminToken.address("2001:db8::1", 7070)).isEqualTo("[2001:db8::1]:7070");
    }

    @Test
    void knowsClientsOfOtherMachines() throws UnknownHostException {
        assertThat(AdminToken.isOwnMachine(InetAddress.getLoopbackAddress())).isTrue();
        assertThat(AdminToken.isOwnMachine(InetAddress.getByAddress(new byte[] {(byte) 192, 0, 2, 1})))
                .isFalse();
        assertThat(AdminToken.isOwnMachine(null)).isFalse();
    }

    @Test
    void keepsABackslashInThePathOfTheCa(@TempDir Path data) throws IOException {
        Path ca = data.resolve("tls\\users.pem");

        AdminToken.create(new SecureRandom()).write(data, "127.0.0.1:7070", ca, "");

        Properties file = new Properties();
        file.load(new StringReader(Files.readString(data.resolve(AdminToken.FILE))));
        assertThat(file).containsEntry("authorities", ca.toString());
    }
}
