package io.millrace.mirror.source;

import io.millrace.broker.metadata.topic.TopicConfigs;
import io.millrace.common.TextFiles;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.LinkQuery;
import io.millrace.protocol.Faults;
import io.millrace.text.UndecodableTextException;
import io.millrace.time.Time;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Opens sources from the files {@code NAME.properties} in one directory, so that addresses and credentials never pass
 * through the API. Thread safe.
 *
 * @param directory null: {@code mirror.sources} is not set
 */
public record SourceFiles(@Nullable Path directory, SourceConnector connector, TopicConfigs configs, Time time) {
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,99}");
    private static final int MAX_FILE_BYTES = 1 << 20;

    /** Faults: INVALID_REQUEST. */
    public static void checkName(String name) {
        if (!NAME.matcher(name).matches()) {
            throw Faults.invalid(
                    "",
                    "The source name is invalid. Use the name of a file in mirror.sources without \".properties\": at"
                            + " most 100 letters, digits, dots, hyphens and underscores, beginning with a letter or"
                            + " digit.");
        }
    }

    /**
     * Returns a source that reads its file at each call, and connects again if the file has changed. The caller closes
     * it. Faults: INVALID_REQUEST for the name; the calls report all other problems.
     *
     * @param link identifies the link to a Millrace source
     */
    public MirrorSource open(String name, LinkQuery link) {
        checkName(name);
        return new ReloadingSource(name, () -> read(name), properties -> connect(name, link, properties));
    }

    private MirrorSource connect(String name, LinkQuery link, Map<String, String> properties) {
        return connector.open(new SourceConnector.Options(name, properties, link, configs, time));
    }

    private Map<String, String> read(String name) {
        if (directory == null) {
            throw invalid(
                    name,
                    "The broker setting mirror.sources is not set. On each broker, set it to a directory that contains "
                            + name + ".properties.");
        }
        Path file = directory.resolve(name + ".properties");
        if (!Files.isRegularFile(file)) {
            throw invalid(name, "The file " + file + " does not exist. Create it on each broker.");
        }
        Properties properties = new Properties();
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MAX_FILE_BYTES + 1);
            if (bytes.length > MAX_FILE_BYTES) {
                throw invalid(name, "The file " + file + " is larger than 1 MiB. It must contain client properties.");
            }
            properties.load(new StringReader(TextFiles.decode(bytes, "The file " + file)));
        } catch (UndecodableTextException e) {
            throw invalid(name, String.valueOf(e.getMessage()));
        } catch (IOException e) {
            throw invalid(name, "The file " + file + " cannot be read (" + e + "). Check its permissions.");
        } catch (IllegalArgumentException e) {
            throw invalid(name, "The file " + file + " has a malformed Unicode escape. Write each backslash twice.");
        }
        Map<String, String> values = new HashMap<>();
        properties.stringPropertyNames().forEach(key -> values.put(key, properties.getProperty(key)));
        return values;
    }

    private static FaultException invalid(String name, String message) {
        return Faults.failed(ErrorCode.INVALID_CONFIG, resource(name), message);
    }

    /** Returns the resource of a source's faults. */
    public static String resource(String name) {
        return "source/" + name;
    }
}
