package io.millrace.amqp.wire;

import io.millrace.fields.Fields;
import io.millrace.fields.MalformedFieldException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The name and the password of a client. */
public record SaslCredentials(String name, String password) {
    /** Reads the login of a mechanism; null: the mechanism is unknown, or the login is malformed. */
    public static @Nullable SaslCredentials of(String mechanism, byte[] response) {
        if (mechanism.equals("PLAIN")) {
            String[] parts = new String(response, StandardCharsets.UTF_8).split("\0", 4);
            return parts.length == 3 ? new SaslCredentials(parts[1], parts[2]) : null;
        }
        if (mechanism.equals("AMQPLAIN")) {
            Map<String, @Nullable Object> table;
            try {
                table = Fields.unframedTable(response);
            } catch (MalformedFieldException e) {
                throw AmqpException.syntaxError(e);
            }
            return table.get("LOGIN") instanceof String name && table.get("PASSWORD") instanceof String password
                    ? new SaslCredentials(name, password)
                    : null;
        }
        return null;
    }

    /** Returns the name only: a password does not belong into a log. */
    @Override
    public String toString() {
        return name;
    }
}
