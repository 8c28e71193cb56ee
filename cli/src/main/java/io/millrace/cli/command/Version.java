package io.millrace.cli.command;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;
import picocli.CommandLine.IVersionProvider;

/** The version of this Millrace, which the build writes. */
public final class Version implements IVersionProvider {
    private static final String RESOURCE = "/io/millrace/cli/version.properties";

    /** Returns the version, which brokers of this build report too. */
    public static String release() {
        return property("version");
    }

    private static String property(String name) {
        Properties properties = new Properties();
        try (InputStream in = Version.class.getResourceAsStream(RESOURCE)) {
            if (in == null) {
                throw new IllegalStateException(RESOURCE + " is missing from the jar");
            }
            properties.load(in);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return properties.getProperty(name, "unknown");
    }

    @Override
    public String[] getVersion() {
        String commit = property("commit");
        return new String[] {
            "millrace " + release() + (commit.isEmpty() ? "" : " (commit " + commit + ")"),
            "Java " + Runtime.version() + " (" + System.getProperty("java.vm.name") + ", "
                    + System.getProperty("os.name") + " " + System.getProperty("os.arch") + ")"
        };
    }
}
