package io.millrace.cli.doctor;

/** Checks the Java version of this process. The launcher uses the same Java for brokers. */
public final class JavaVersion {
    private static final String SUBJECT = "java";

    /** The oldest and the newest Java version that the build is tested with. */
    private static final int OLDEST = 17;

    private static final int NEWEST = 25;

    private JavaVersion() {}

    public static Finding look() {
        return judge(Runtime.version());
    }

    static Finding judge(Runtime.Version version) {
        String found = "Java " + version;
        return version.feature() >= OLDEST && version.feature() <= NEWEST
                ? Finding.ok(SUBJECT, found)
                : Finding.warning(
                        SUBJECT,
                        found,
                        "Millrace is tested with Java " + OLDEST + " to " + NEWEST
                                + ". Set JAVA_HOME to one of these versions, or use the release archive, which includes a"
                                + " Java runtime.");
    }
}
