package io.millrace.broker.metadata.replica;

import io.millrace.broker.metadata.image.Formats;
import io.millrace.internal.v1.CommandList;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.protocol.UnknownFields;
import org.jspecify.annotations.Nullable;

/** Detects entries of the metadata log that no broker of this release would write. Pure. */
final class EntryCheck {
    /** Maximum size of an entry. Entries are small: the largest are topics with many settings. */
    private static final int MAX_BYTES = 1 << 20;

    /** Higher than any limit that a broker can be configured with for one topic. */
    private static final int MAX_PARTITIONS = 100_000;

    private EntryCheck() {}

    /**
     * Returns why this build cannot apply all of an entry; null: it can. This rule is part of the storage format,
     * because replicas decide by it.
     */
    static @Nullable String misunderstood(MetadataEntry entry) {
        return misunderstood(new UnknownFields.Parsed<>(entry, UnknownFields.find(entry)));
    }

    static @Nullable String misunderstood(UnknownFields.Parsed<MetadataEntry> parsed) {
        MetadataEntry entry = parsed.message();
        if (entry.getFormat() != EntryDecision.FORMAT) {
            return "format " + entry.getFormat() + " is unknown";
        }
        if (entry.getCommandCase() == MetadataEntry.CommandCase.COMMAND_NOT_SET) {
            return "the entry has no command that this broker supports";
        }
        if (entry.getCommandCase() == MetadataEntry.CommandCase.LIST && !isList(entry.getList())) {
            return "the entry's command list is empty or malformed";
        }
        String unknown = parsed.unknown();
        return unknown == null ? null : unknown + " has an unknown field";
    }

    private static boolean isList(CommandList list) {
        return list.getCommandsCount() > 0
                && list.getCommandsList().stream()
                        .allMatch(command -> command.getCommandCase() != MetadataEntry.CommandCase.COMMAND_NOT_SET
                                && command.getCommandCase() != MetadataEntry.CommandCase.LIST);
    }

    /** Returns why the leader does not propose an entry that could be applied; null: it proposes the entry. */
    static @Nullable String excess(MetadataEntry entry) {
        if (entry.getSerializedSize() > MAX_BYTES) {
            return "the entry's size of " + entry.getSerializedSize() + " bytes exceeds the maximum of " + MAX_BYTES;
        }
        int partitions = entry.getCreateTopic().getPartitions();
        if (partitions > MAX_PARTITIONS) {
            return "a topic can have at most " + MAX_PARTITIONS + " partitions, not " + partitions;
        }
        int formats = entry.getRaiseFormats().getFormats();
        return formats > Formats.NEWEST
                ? "the leader supports formats up to " + Formats.NEWEST + ", not " + formats
                : null;
    }
}
