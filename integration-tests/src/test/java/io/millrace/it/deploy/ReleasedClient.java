package io.millrace.it.deploy;

import static io.millrace.it.deploy.Shell.quote;
import static org.assertj.core.api.Assertions.assertThat;

/** The command line tool of the archive, and the checks that it makes of every kind of installation. */
record ReleasedClient(Shell shell) {
    /** Makes the tool available as {@code millrace} and {@code ./millrace}. */
    static ReleasedClient in(Shell shell) {
        shell.define("export XDG_CONFIG_HOME=\"$WORK/config\" PATH="
                + quote(Packages.current().home()) + ":\"$PATH\"");
        shell.run("ln -s \"$(command -v millrace)\" .");
        return new ReleasedClient(shell);
    }

    void writeRecords() {
        shell.run(
                "millrace topic create orders --partitions 6; seq 600 | millrace produce orders - --format lines --quiet");
    }

    void assertRecordsAndHealth() {
        shell.run("millrace consume orders --from start --quiet | sort -n | diff - <(seq 600)");
        shell.await("millrace cluster status");
    }

    void assertSecured(String address) {
        String anonymous = "XDG_CONFIG_HOME=\"$WORK/none\" millrace topic list --timeout 5 --bootstrap " + address;
        assertThat(shell.attempt(anonymous + " --ca ca.pem").err()).contains("requires a login");
        assertThat(shell.attempt(anonymous).err()).contains("TLS");
    }
}
