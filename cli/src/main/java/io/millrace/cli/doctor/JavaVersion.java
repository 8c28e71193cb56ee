package io.millrace.cli.doctor;

/** Checks the Java version of this process. The launcher uses the same Java for brokers. */
public final class JavaVersion {
    private static final String SUBJECT = "java";

    /** The Java version that the build is tested with. */
    private static final int TESTED = 25;

    private JavaVersion() {}

    public static Finding look() {
        return judge(Runtime.version());
    }

    static Finding judge(Runtime.Version version) {
        String found = "Java " + version;
        return version.feature() == TESTED
                ? Finding.ok(SUBJECT, found)
                : Finding.warning(
                        SUBJECT,
                        found,
                        "Millrace is tested with Java " + TESTED
                                + ". Set JAVA_HOME to that version, or use the release archive, which includes a"
                                + " Java runtime.");
    }
}
