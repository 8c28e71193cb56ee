package io.millrace.broker.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.name.Namespace;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The rules that apply to users with a certificate, and to those whose roles are unknown. */
final class PrincipalTest {
    private static final Resource PAY = Resource.topic("pay");

    private static Rule rule(Rule.Effect effect, String subject) {
        return new Rule(effect, subject, Rule.ANY, Resource.Kind.TOPIC, "pay", false, Operation.READ);
    }

    private static Caller ann(User.Method method, Credential credential, Rule... rules) {
        User ann = new User("ann", method, Set.of(), false, List.of());
        AccessImage image = new AccessImage(Map.of("ann", ann), Map.of(), Map.of(), new TreeSet<>(List.of(rules)));
        return new Caller(
                "ann", "10.0.0.7", new Login(credential), Namespace.DEFAULT, new Access(() -> image, Audit.NONE));
    }

    private static boolean mayRead(String certificate, Rule... rules) {
        return ann(User.Method.CERTIFICATE, new Credential.OfCertificate(certificate, 0, 1), rules)
                .may(Operation.READ, PAY);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            CN=ann             | CN=ann             | true  | true
            cn=ann, o=Acme     | CN=ann,O=Acme      | true  | true
            CN=ann,OU=a,OU=b   | CN=ann,OU=a,OU=b   | true  | true
            O=Acme,CN=ann      | CN=ann,O=Acme      | false | true
            CN=ann             | CN=ann,O=Acme      | false | true
            CN=ann,O=Acme      | CN=ann             | false | true
            CN=ann,O=Acme      | ''                 | false | true
            CN=ann,O=Acme      | CN=ann,O=Other     | false | false
            CN=anna            | CN=ann             | false | false
            O=Acme             | CN=ann,O=Acme      | false | false
            CN=ann,,           | CN=ann             | false | false
            """)
    void anAllowNeedsTheExactSubjectAndADenyAPossibleOne(
            String named, String certificate, boolean isAllowed, boolean isDenied) {
        Rule allow = rule(Rule.Effect.ALLOW, "user:" + named);
        assertThat(mayRead(certificate, allow, RuleMarker.FOR_CERTIFICATE.on(allow)))
                .isEqualTo(isAllowed);
        assertThat(mayRead(certificate, rule(Rule.Effect.ALLOW, Rule.ANY), rule(Rule.Effect.DENY, "user:" + named)))
                .isEqualTo(!isDenied);
    }

    @Test
    void anAllowOfAnEarlierReleaseGrantsNothingToACertificate() {
        assertThat(mayRead("CN=ann", rule(Rule.Effect.ALLOW, "user:CN=ann"))).isFalse();
    }

    @Test
    void aRuleForACertificateDoesNotApplyToAPassword() {
        Caller ann = ann(
                User.Method.PASSWORD,
                new Credential.Checked(),
                rule(Rule.Effect.ALLOW, Rule.ANY),
                rule(Rule.Effect.DENY, "user:CN=ann"));
        assertThat(ann.may(Operation.READ, PAY)).isTrue();
    }

    @ParameterizedTest
    @EnumSource
    void earlierReleasesStoreAMarkedRuleAndApplyItToNoClient(RuleMarker marker) {
        for (String address : List.of(Rule.ANY, "10.0.0.7", "2001:db8:0:0:0:0:0:7")) {
            Rule plain = rule(Rule.Effect.ALLOW, "user:ann").withAddress(address);
            Rule marked = marker.on(plain);
            assertThat(marked.address()).matches("[0-9a-fA-F:.]{2,45}");
            assertThat(List.of("", "10.0.0.7", "2001:db8::7")).noneMatch(marked::isFor);
            assertThat(RuleMarker.unmarked(marked)).isEqualTo(plain);
            assertThat(ann(User.Method.PASSWORD, new Credential.Checked(), marked)
                            .hasAnyPermission())
                    .isFalse();
        }
    }

    @Test
    void everyDenyAndNoAllowForARoleAppliesIfRolesAreUnknown() {
        Credential partial = new Credential.OfClaims(Set.of(), true, false, 1);
        Rule own = rule(Rule.Effect.ALLOW, "user:ann");
        assertThat(ann(User.Method.OIDC, partial, own, rule(Rule.Effect.DENY, "user:bob"))
                        .may(Operation.READ, PAY))
                .isTrue();
        assertThat(ann(User.Method.OIDC, partial, rule(Rule.Effect.ALLOW, "role:staff"))
                        .may(Operation.READ, PAY))
                .isFalse();
        assertThatThrownBy(() -> ann(User.Method.OIDC, partial, own, rule(Rule.Effect.DENY, "role:guests"))
                        .check(Operation.READ, PAY))
                .hasMessageContaining("does not list all groups");
        assertThat(new Credential.OfClaims(Set.of(), false, false, 1).hasRightsOf(partial))
                .isFalse();
    }
}
