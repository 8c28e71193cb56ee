package io.millrace.client.admin;

import java.util.List;

/**
 * The definition of a link. See {@link NewLink} for the source, the patterns and the prefix.
 *
 * @param namespace of the mirrored topics
 */
public record Link(
        String name,
        String source,
        List<String> topics,
        List<String> groups,
        String prefix,
        String namespace,
        String sourceClusterId,
        boolean paused) {}
