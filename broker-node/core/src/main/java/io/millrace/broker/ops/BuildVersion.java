package io.millrace.broker.ops;

/** The version of this build. */
public final class BuildVersion {
    private BuildVersion() {}

    /** Returns the release from the jar's manifest; without a jar, "development". */
    public static String text() {
        String version = BuildVersion.class.getPackage().getImplementationVersion();
        return version == null ? "development" : version;
    }
}
