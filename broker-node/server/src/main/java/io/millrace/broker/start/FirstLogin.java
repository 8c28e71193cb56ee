package io.millrace.broker.start;

import io.millrace.text.Addresses;
import io.millrace.text.Quote;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Tells the operator of a new secured broker how to log in for the first time. Pure. */
final class FirstLogin {
    private static final Path STANDARD_DIRECTORY = Path.of("/var/lib/millrace");

    private FirstLogin() {}

    /**
     * @param authorities the file with those that issued the broker's certificate; null: clients know them already
     * @param host that clients connect to
     * @param port for clients
     */
    static String text(Path dataDirectory, @Nullable Path authorities, String host, int port) {
        String variable = dataDirectory.equals(STANDARD_DIRECTORY)
                ? ""
                : "MILLRACE_DATA_DIRECTORY=" + Quote.forShell(dataDirectory.toString()) + " ";
        String address = Addresses.format(host, port);
        return """

                This broker is secured: clients must use TLS and authenticate. No users exist yet. Create an administrator on
                this machine, as the user that runs the broker:
                  %smillrace user create ann --admin
                Then log in from any machine%s:
                  millrace context set millrace --bootstrap %s%s --server-name millrace --use
                  millrace login --user ann
                """.formatted(
                        variable,
                        authorities == null ? "" : " that has a copy of " + authorities,
                        address,
                        authorities == null ? "" : " --ca ca.pem");
    }
}
