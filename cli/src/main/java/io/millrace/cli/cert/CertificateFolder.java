package io.millrace.cli.cert;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ExitCode;
import io.millrace.common.TextFiles;
import io.millrace.output.AtomicFile;
import io.millrace.tls.Authority;
import io.millrace.tls.BrokerUri;
import io.millrace.tls.Identity;
import io.millrace.tls.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The folder with a cluster's authority ({@code ca.key}, {@code ca.pem}) and a folder for each broker, whose three files
 * are copied to the broker's machine. Not thread safe.
 *
 * @param validity of the certificates that are created
 */
record CertificateFolder(Path root, Instant now, Duration validity, SecureRandom random) {
    private static final Duration AUTHORITY = Duration.ofDays(20 * 365);
    private static final String AUTHORITIES = "ca.pem";
    private static final String AUTHORITY_KEY = "ca.key";
    private static final String CERTIFICATE = "broker.pem";
    private static final String KEY = "broker.key";

    private static final int DNS_NAME = 2; // of a GeneralName, RFC 5280
    private static final int ADDRESS = 7;

    /**
     * Creates certificates of brokers, and the authority if there is none.
     *
     * @param hosts by broker id
     */
    void create(SortedMap<Integer, Set<String>> hosts) throws IOException, GeneralSecurityException {
        for (int broker : hosts.keySet()) {
            if (Files.exists(folder(broker).resolve(CERTIFICATE))) {
                throw new CliException(
                        ExitCode.USAGE,
                        folder(broker)
                                + " already exists; use 'millrace cert renew' to renew its certificate with the same host names."
                                + " For other names, move that directory aside and repeat this command");
            }
        }
        if (!Files.exists(root.resolve(AUTHORITY_KEY))) {
            if (Files.exists(root.resolve(AUTHORITIES))) {
                throw noKey();
            }
            write(Authority.create(now, AUTHORITY, random), List.of());
        }
        Authority authority = authority();
        for (var each : hosts.entrySet()) {
            Set<String> names = new LinkedHashSet<>(each.getValue());
            names.addAll(Authority.COMMON_HOSTS);
            write(each.getKey(), authority.broker(each.getKey(), names, now, validity, random));
        }
    }

    /**
     * Renews the certificates of all brokers, with their names.
     *
     * @param withAuthority creates a new authority, too; brokers and clients must know it before its certificates are
     *     in use, and the previous one remains known
     * @return the brokers
     */
    List<Integer> renew(boolean withAuthority) throws IOException, GeneralSecurityException {
        List<Integer> brokers = brokers();
        if (brokers.isEmpty()) {
            throw new CliException(ExitCode.NOT_FOUND, "no broker certificates found in " + root);
        }
        Authority authority = authority();
        if (withAuthority) {
            Authority next = Authority.create(now, AUTHORITY, random);
            write(next, List.of(authority.identity().certificate()));
            authority = next;
        }
        for (int broker : brokers) {
            X509Certificate old = Pem.certificates(
                            Files.readAllBytes(folder(broker).resolve(CERTIFICATE)))
                    .get(0);
            write(broker, authority.broker(BrokerUri.broker(old), hosts(old), now, validity, random));
        }
        return brokers;
    }

    /**
     * Writes a Secret of Kubernetes with all certificates and their keys, without the key of the authority.
     *
     * @return the file
     */
    Path writeSecret(String name) throws IOException {
        StringBuilder yaml =
                new StringBuilder("apiVersion: v1\nkind: Secret\nmetadata:\n  name: " + name + "\ndata:\n");
        append(yaml, AUTHORITIES, root.resolve(AUTHORITIES));
        for (int broker : brokers()) {
            append(yaml, broker + ".pem", folder(broker).resolve(CERTIFICATE));
            append(yaml, broker + ".key", folder(broker).resolve(KEY));
        }
        Path file = root.resolve(name + ".yaml");
        AtomicFile.replaceSecret(file, yaml.toString());
        return file;
    }

    private static void append(StringBuilder yaml, String key, Path file) throws IOException {
        yaml.append("  ")
                .append(key)
                .append(": ")
                .append(Base64.getEncoder().encodeToString(Files.readAllBytes(file)))
                .append('\n');
    }

    /** Creates a certificate of a user, or renews it. Returns its folder. */
    Path user(String name) throws IOException, GeneralSecurityException {
        if (!name.matches("[A-Za-z0-9][A-Za-z0-9._@+=-]{0,63}")) {
            throw new CliException(ExitCode.USAGE, "'" + name + "' is not a valid user name for a certificate");
        }
        Identity identity = authority().user(name, now, validity, random);
        Path folder = root.resolve("users").resolve(name);
        Files.createDirectories(folder);
        AtomicFile.replaceSecret(folder.resolve("user.key"), Pem.text(identity.key()));
        AtomicFile.replace(folder.resolve("user.pem"), Pem.text(identity.certificate()));
        copyAuthorities(folder);
        return folder;
    }

    private static Collection<String> hosts(X509Certificate certificate) throws GeneralSecurityException {
        List<String> hosts = new ArrayList<>();
        for (List<?> name : certificate.getSubjectAlternativeNames()) {
            if (name.get(0).equals(DNS_NAME) || name.get(0).equals(ADDRESS)) {
                hosts.add(String.valueOf(name.get(1)));
            }
        }
        return hosts;
    }

    private List<Integer> brokers() throws IOException {
        if (!Files.isDirectory(root)) {
            return List.of();
        }
        try (Stream<Path> all = Files.list(root)) {
            return all.filter(each -> Files.exists(each.resolve(CERTIFICATE)))
                    .map(each -> String.valueOf(each.getFileName()))
                    .filter(name -> name.matches("[1-9][0-9]{0,8}"))
                    .map(Integer::valueOf)
                    .sorted()
                    .toList();
        }
    }

    private Path folder(int broker) {
        return root.resolve(Integer.toString(broker));
    }

    private Authority authority() throws IOException, GeneralSecurityException {
        Path key = root.resolve(AUTHORITY_KEY);
        if (!Files.exists(key)) {
            throw noKey();
        }
        return new Authority(Identity.read(Files.readAllBytes(root.resolve(AUTHORITIES)), Files.readAllBytes(key)));
    }

    private CliException noKey() {
        return new CliException(
                ExitCode.NOT_FOUND,
                root.resolve(AUTHORITY_KEY)
                        + " not found: certificates can be issued only from the directory in which the CA was created");
    }

    private void write(Authority authority, List<X509Certificate> earlier)
            throws IOException, GeneralSecurityException {
        Files.createDirectories(root);
        String all = Pem.text(authority.identity().certificate());
        for (X509Certificate each : earlier) {
            all += Pem.text(each);
        }
        AtomicFile.replace(root.resolve(AUTHORITIES), all);
        AtomicFile.replaceSecret(
                root.resolve(AUTHORITY_KEY), Pem.text(authority.identity().key()));
    }

    private void write(int broker, Identity identity) throws IOException, GeneralSecurityException {
        Path folder = folder(broker);
        Files.createDirectories(folder);
        AtomicFile.replaceSecret(folder.resolve(KEY), Pem.text(identity.key()));
        AtomicFile.replace(folder.resolve(CERTIFICATE), Pem.text(identity.certificate()));
        copyAuthorities(folder);
    }

    private void copyAuthorities(Path folder) throws IOException {
        AtomicFile.replace(folder.resolve(AUTHORITIES), TextFiles.read(root.resolve(AUTHORITIES)));
    }

    /**
     * Parses {@code 1=10.0.0.1+m1.example.org,2=10.0.0.2}.
     *
     * @param more names that each broker gets, too
     */
    static SortedMap<Integer, Set<String>> brokers(String text, Collection<String> more) {
        SortedMap<Integer, Set<String>> brokers = new TreeMap<>();
        for (String each : text.split(",")) {
            String[] sides = each.strip().split("=", 2);
            if (sides.length < 2 || !sides[0].matches("[1-9][0-9]{0,8}") || sides[1].isBlank()) {
                throw new CliException(
                        ExitCode.USAGE,
                        "invalid --brokers entry '" + each
                                + "': expected ID=HOST or ID=HOST+HOST, separated by commas");
            }
            Set<String> hosts = Stream.concat(Stream.of(sides[1].split("\\+")), more.stream())
                    .map(String::strip)
                    .collect(Collectors.toCollection(LinkedHashSet::new));
            hosts.stream()
                    .filter(host -> !host.matches("[A-Za-z0-9.:*_-]+"))
                    .findFirst()
                    .ifPresent(host -> {
                        throw new CliException(ExitCode.USAGE, "'" + host + "' is not a valid host name or IP address");
                    });
            if (brokers.put(Integer.valueOf(sides[0]), hosts) != null) {
                throw new CliException(ExitCode.USAGE, "--brokers lists broker " + sides[0] + " twice");
            }
        }
        return brokers;
    }
}
