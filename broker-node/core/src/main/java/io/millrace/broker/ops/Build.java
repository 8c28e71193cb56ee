package io.millrace.broker.ops;

import io.millrace.broker.metadata.image.Formats;

/**
 * The Millrace build that a broker runs.
 *
 * @param version empty: the build is too old to report it
 * @param formats the newest that it knows: see {@link Formats}
 */
public record Build(String version, int formats) {
    /** The build of this broker. */
    public static final Build OWN = new Build(BuildVersion.text(), Formats.NEWEST);
}
