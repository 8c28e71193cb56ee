package io.millrace.broker.host;

import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;

/** Small files of {@code key=value} lines. The last line is the CRC-32C of the lines before. Pure. */
final class CheckedText {
    private CheckedText() {}

    static String of(List<String> lines) {
        String text = String.join("\n", lines) + "\n";
        return text + "crc=" + crc(text) + "\n";
    }

    /** Returns the values by key. Faults: NEWER_FORMAT, DAMAGED_DIRECTORY. */
    static Map<String, String> parse(String text, int newestFormat, String file) {
        Map<String, String> values = new HashMap<>();
        text.lines().forEach(line -> {
            int equals = line.indexOf('=');
            if (equals > 0) {
                values.put(line.substring(0, equals), line.substring(equals + 1));
            }
        });
        int format;
        try {
            format = Integer.parseInt(values.getOrDefault("format", ""));
        } catch (NumberFormatException e) {
            throw damaged(file);
        }
        if (format > newestFormat) {
            throw Faults.failed(
                    ErrorCode.NEWER_FORMAT,
                    file,
                    "The data directory has format " + format
                            + ", but this version of Millrace supports formats up to " + newestFormat
                            + ". Use a newer version.");
        }
        int crcLine = text.lastIndexOf("crc=");
        if (crcLine < 0 || !crc(text.substring(0, crcLine)).equals(values.get("crc"))) {
            throw damaged(file);
        }
        return values;
    }

    static FaultException damaged(String file) {
        return Faults.failed(
                ErrorCode.DAMAGED_DIRECTORY,
                file,
                "The file is corrupt: it has a wrong checksum or an invalid line. Restore this small text file"
                        + " from a backup.");
    }

    private static String crc(String text) {
        CRC32C crc = new CRC32C();
        crc.update(text.getBytes(StandardCharsets.UTF_8));
        return Long.toHexString(crc.getValue());
    }
}
