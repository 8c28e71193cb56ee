package io.millrace.cli.context;

import io.millrace.client.TlsConfig;
import io.millrace.common.TextFiles;
import io.millrace.output.AtomicFile;
import java.io.IOException;
import java.io.Reader;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * {@code millrace/contexts.properties} in the user's configuration directory. Several commands of a user may write at
 * the same time: the last one wins, and the file is always complete.
 */
public record ContextFile(Path folder) {
    private static final String NAME = "contexts.properties";
    private static final String CURRENT = "current";
    private static final String BOOTSTRAP = ".bootstrap";
    private static final String FORWARD = ".forward";
    private static final String NAMESPACE = ".namespace";
    private static final String TLS = ".tls";
    private static final String AUTHORITIES = ".ca";
    private static final String SERVER_NAME = ".server-name";
    private static final String CERTIFICATE = ".cert";
    private static final String KEY = ".key";

    /** Returns the file that these environment variables determine; null if they name no user directory. */
    public static @Nullable ContextFile of(Map<String, String> environment) {
        String configuration = environment.getOrDefault("XDG_CONFIG_HOME", "");
        String home = environment.getOrDefault("HOME", "");
        if (configuration.isEmpty() && home.isEmpty()) {
            return null;
        }
        Path folder = configuration.isEmpty() ? Path.of(home, ".config") : Path.of(configuration);
        return new ContextFile(folder.resolve("millrace"));
    }

    /** Returns the contexts of the file; none if there is no file. */
    public Contexts read() throws IOException {
        Path path = folder.resolve(NAME);
        Properties lines = new Properties();
        try (Reader reader = new StringReader(TextFiles.read(path))) {
            lines.load(reader);
        } catch (NoSuchFileException e) {
            return Contexts.NONE;
        } catch (IllegalArgumentException e) {
            throw new IOException(path + " is corrupt (" + e.getMessage() + "); fix or delete the file", e);
        }
        SortedMap<String, Context> byName = new TreeMap<>();
        for (String key : lines.stringPropertyNames()) {
            if (key.endsWith(BOOTSTRAP)) {
                String name = key.substring(0, key.length() - BOOTSTRAP.length());
                boolean forward = Boolean.parseBoolean(lines.getProperty(name + FORWARD, ""));
                byName.put(
                        name,
                        new Context(
                                lines.getProperty(key, ""),
                                forward,
                                tls(lines, name),
                                lines.getProperty(name + NAMESPACE, "")));
            }
        }
        String current = lines.getProperty(CURRENT);
        return new Contexts(current != null && byName.containsKey(current) ? current : null, byName);
    }

    private static @Nullable TlsConfig tls(Properties lines, String name) {
        if (!Boolean.parseBoolean(lines.getProperty(name + TLS, ""))) {
            return null;
        }
        String authorities = lines.getProperty(name + AUTHORITIES);
        TlsConfig config = authorities == null ? TlsConfig.standard() : TlsConfig.of(Path.of(authorities));
        String certificate = lines.getProperty(name + CERTIFICATE);
        String key = lines.getProperty(name + KEY);
        return (certificate == null || key == null
                        ? config
                        : config.withCertificate(Path.of(certificate), Path.of(key)))
                .withServerName(lines.getProperty(name + SERVER_NAME, ""));
    }

    private static String text(String name, TlsConfig tls) {
        return name + TLS + "=true\n"
                + (tls.authorities() == null ? "" : name + AUTHORITIES + "=" + tls.authorities() + "\n")
                + (tls.serverName().isEmpty() ? "" : name + SERVER_NAME + "=" + tls.serverName() + "\n")
                + (tls.certificate() == null
                        ? ""
                        : name + CERTIFICATE + "=" + tls.certificate() + "\n" + name + KEY + "=" + tls.key() + "\n");
    }

    public void write(Contexts contexts) throws IOException {
        StringBuilder text = new StringBuilder("# Written by 'millrace context'.\n");
        if (contexts.current() != null) {
            text.append(CURRENT + "=").append(contexts.current()).append('\n');
        }
        contexts.byName().forEach((name, context) -> {
            text.append(name)
                    .append(BOOTSTRAP + "=")
                    .append(context.bootstrap())
                    .append('\n');
            if (context.forward()) {
                text.append(name).append(FORWARD + "=true\n");
            }
            if (!context.namespace().isEmpty()) {
                text.append(name)
                        .append(NAMESPACE + "=")
                        .append(context.namespace())
                        .append('\n');
            }
            if (context.tls() != null) {
                text.append(text(name, context.tls()));
            }
        });
        Files.createDirectories(folder);
        // A path can contain backslashes, which start escape sequences in a properties file.
        AtomicFile.replaceSecret(folder.resolve(NAME), text.toString().replace("\\", "\\\\"));
    }
}
