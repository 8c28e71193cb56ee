package io.millrace.testing;

import java.nio.file.Path;
import java.util.List;

/** The earlier releases, named after the newest stored formats that each can write. */
public enum Release {
    FORMATS_1("8d24c89"),
    FORMATS_2("c6585493"),
    FORMATS_3("3ca53bee"),
    FORMATS_4("19c9c28ef");

    public static final Release LATEST = FORMATS_4;

    private final String commit;

    Release(String commit) {
        this.commit = commit;
    }

    /** Returns the directory with the jars of this release, and builds them from the Git history on first use. */
    public Path lib() {
        List<String> output = Checkout.run(".ci/released", commit);
        return Path.of(output.get(output.size() - 1), "deploy/target/lib");
    }

    @Override
    public String toString() {
        return commit;
    }
}
