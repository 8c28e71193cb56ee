package io.millrace.kafka.source;

import com.google.common.base.Ascii;
import com.google.common.base.Throwables;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.LinkQuery;
import io.millrace.mirror.source.SourceConnector;
import io.millrace.mirror.source.SourceFiles;
import io.millrace.protocol.Faults;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.SslAuthenticationException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.utils.Utils;

/**
 * The checked properties file of a source, and the faults of its clients. Exceptions of Kafka's client can quote
 * credentials, so they are never passed on: only their text is, after the credentials are removed. Immutable.
 */
final class ClientProperties {
    private static final int MAX_CAUSE_LENGTH = 400;
    private static final Set<String> MECHANISMS = Set.of("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER");

    private final String name;
    private final LinkQuery link;
    private final Map<String, Object> values = new HashMap<>();
    private final List<String> secrets = new ArrayList<>();
    private final AdminClientConfig config;
    private final List<Node> bootstrap = new ArrayList<>();

    /** Faults: INVALID_CONFIG. */
    ClientProperties(SourceConnector.Options options) {
        name = options.name();
        link = options.link();
        values.put(AdminClientConfig.CLIENT_ID_CONFIG, "millrace-mirror-" + link.getLink());
        // The system then sizes the buffer. Kafka's default of 64 KiB limits a link with a long round trip.
        values.put(AdminClientConfig.RECEIVE_BUFFER_CONFIG, -1);
        values.put(AdminClientConfig.METRIC_REPORTER_CLASSES_CONFIG, "");
        values.putAll(options.properties());
        if (options.properties()
                .getOrDefault(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, "")
                .isBlank()) {
            throw invalid("bootstrap.servers is missing");
        }
        try {
            config = new AdminClientConfig(values);
        } catch (RuntimeException e) {
            // The message quotes the value, which may have continued into the line with a password.
            throw invalid(AdminClientConfig.configNames().stream()
                    .filter(key -> String.valueOf(e.getMessage()).contains("configuration " + key))
                    .max(Comparator.comparingInt(String::length))
                    .map(this::refusalOf)
                    .orElse("its properties are inconsistent, or a config provider failed"));
        }
        config.values().values().forEach(value -> {
            if (value instanceof Password password) {
                secrets.add(password.value());
            }
        });
        if (protocol().name.startsWith("SASL")) {
            checkLogin();
        }
        secrets.removeIf(String::isEmpty);
        secrets.sort(Comparator.comparingInt(String::length).reversed());
        config.getList(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG).forEach(this::addAddress);
    }

    private void addAddress(String address) {
        try {
            // Negative ids are those of no broker.
            bootstrap.add(new Node(
                    -1 - bootstrap.size(),
                    Objects.requireNonNull(Utils.getHost(address)),
                    Objects.checkIndex(Utils.getPort(address), 1 << 16)));
        } catch (RuntimeException e) {
            throw invalid("bootstrap.servers must be a list of HOST:PORT");
        }
    }

    private void checkLogin() {
        String mechanism = config.getString(SaslConfigs.SASL_MECHANISM);
        if (mechanism.equals(SaslConfigs.GSSAPI_MECHANISM)) {
            throw invalid(unsupportedLogin("sasl.mechanism is missing or GSSAPI, and Kerberos is not supported"));
        }
        if (!MECHANISMS.contains(mechanism)
                && config.getClass(SaslConfigs.SASL_CLIENT_CALLBACK_HANDLER_CLASS) == null) {
            throw invalid(unsupportedLogin("the value of sasl.mechanism is not supported"));
        }
        if (config.getPassword(SaslConfigs.SASL_JAAS_CONFIG) == null) {
            throw invalid("sasl.jaas.config is missing");
        }
        List<AppConfigurationEntry> modules;
        try {
            modules = JaasContext.loadClientContext(config.values()).configurationEntries();
        } catch (RuntimeException e) {
            // The parser's message quotes parts of the value.
            throw invalid("sasl.jaas.config must have the form MODULE required username=\"NAME\" password=\"SECRET\";");
        }
        modules.forEach(this::requireClass);
        modules.forEach(module -> module.getOptions().forEach((key, value) -> {
            if (!key.equals("username")) {
                secrets.add(String.valueOf(value));
            }
        }));
    }

    private void requireClass(AppConfigurationEntry module) {
        try {
            Class.forName(module.getLoginModuleName(), false, Utils.getContextOrKafkaClassLoader());
        } catch (ClassNotFoundException e) {
            throw invalid(unsupportedLogin("sasl.jaas.config names a login module that Millrace does not include"));
        }
    }

    /** Returns why Kafka's client has refused a property. */
    private String refusalOf(String key) {
        if (!key.endsWith(".class")) {
            return "the value of " + key + " is invalid";
        }
        String cause = key + " names a plug-in that Millrace does not include";
        return key.startsWith("sasl.") ? unsupportedLogin(cause) : cause + ". Remove this unsupported property";
    }

    private String unsupportedLogin(String cause) {
        boolean isIam = values.values().stream()
                .map(String::valueOf)
                .anyMatch(value -> value.contains("AWS_MSK_IAM") || value.contains("software.amazon.msk"));
        return "unsupported login (" + (isIam ? "MSK IAM is not supported" : cause)
                + "). Create a user with a password at the source, and set sasl.mechanism to SCRAM-SHA-512,"
                + " SCRAM-SHA-256 or PLAIN, or use a TLS client certificate. Remove any sasl.*.class properties,"
                + " and set bootstrap.servers to the listener for that login";
    }

    AdminClientConfig config() {
        return config;
    }

    Map<String, Object> values() {
        return Map.copyOf(values);
    }

    LinkQuery link() {
        return link;
    }

    List<Node> bootstrap() {
        return List.copyOf(bootstrap);
    }

    SecurityProtocol protocol() {
        return SecurityProtocol.forName(config.getString(AdminClientConfig.SECURITY_PROTOCOL_CONFIG));
    }

    /** Returns the fault for a client that could not be created, for example because a key store is missing. */
    FaultException invalid(Throwable failure) {
        return invalid(text(failure));
    }

    private FaultException invalid(String reason) {
        return Faults.failed(
                ErrorCode.INVALID_CONFIG,
                SourceFiles.resource(name),
                "Cannot use " + name + ".properties: " + reason + (reason.endsWith(";") ? "" : "."));
    }

    /** @param reason continues the sentence "Source NAME" */
    FaultException unavailable(String reason) {
        return Faults.failed(ErrorCode.SOURCE_UNAVAILABLE, SourceFiles.resource(name), "Source " + name + " " + reason);
    }

    /** Returns the fault for a request that failed. */
    FaultException unavailable(Throwable failure) {
        String cause = " (" + text(failure) + "). ";
        String file = name + ".properties";
        if (failure instanceof SslAuthenticationException) {
            return unavailable("failed the TLS handshake" + cause + "Check the ssl.* properties in " + file
                    + ", and the host names in the source's certificate.");
        }
        if (failure instanceof AuthenticationException) {
            return unavailable(
                    "refused the login" + cause + "Check sasl.mechanism and the credentials in " + file + ".");
        }
        if (failure instanceof AuthorizationException) {
            return unavailable("denied access" + cause + "Allow the user in " + file
                    + " to read and describe the topics, and to describe their settings and the groups.");
        }
        if (failure instanceof UnsupportedVersionException) {
            return unavailable("is too old" + cause + "A link needs Kafka 2.4, Redpanda 23.1, or a later version.");
        }
        return unavailable("failed a request" + cause + "Check the state of its brokers.");
    }

    private String text(Throwable failure) {
        String text = Throwables.getCausalChain(failure).stream()
                .map(cause -> Objects.requireNonNullElse(
                        cause.getMessage(), cause.getClass().getSimpleName()))
                .distinct()
                .collect(Collectors.joining(": "));
        for (String secret : secrets) {
            text = text.replace(secret, "[hidden]");
        }
        return Ascii.truncate(text.replaceFirst("\\.$", ""), MAX_CAUSE_LENGTH, "…");
    }
}
