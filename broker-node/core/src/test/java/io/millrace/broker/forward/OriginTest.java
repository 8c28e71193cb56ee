package io.millrace.broker.forward;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Credential;
import io.millrace.broker.access.Login;
import io.millrace.broker.name.Namespace;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class OriginTest {
    private static Credential forwarded(Credential credential) {
        Caller caller = new Caller("ann", "", new Login(credential), Namespace.DEFAULT, null);
        return Objects.requireNonNull(Origin.client(Origin.encode(caller))).credential();
    }

    @Test
    void theLeaderReceivesAllThatSelectsTheRulesOfAClient() {
        Credential claims = new Credential.OfClaims(Set.of("ops"), true, false, Long.MAX_VALUE);
        assertThat(forwarded(claims)).isEqualTo(claims);
        assertThat(forwarded(new Credential.OfCertificate("CN=ann,O=Acme", 0, 1))
                        .certificateSubject())
                .isEqualTo("CN=ann,O=Acme");
    }
}
