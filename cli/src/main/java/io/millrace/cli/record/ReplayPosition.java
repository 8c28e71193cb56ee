package io.millrace.cli.record;

import io.millrace.cli.command.ZoneOption;
import io.millrace.cli.source.BookmarkFile;
import io.millrace.client.Replay;
import io.millrace.client.StartAt;
import java.io.IOException;
import java.nio.file.Path;
import java.util.OptionalLong;

/** The value of {@code --from} or {@code --to}: a place in each partition, the last records, or a file with a bookmark. */
sealed interface ReplayPosition permits ReplayPosition.Place, ReplayPosition.Stored, LastRecords {
    String BOOKMARK = "bookmark:";

    /** @throws IllegalArgumentException with a sentence that names the expected form */
    static ReplayPosition parse(String text, ZoneOption zone) {
        if (text.startsWith(LastRecords.PREFIX)) {
            return LastRecords.parse(text);
        }
        return text.startsWith(BOOKMARK) && text.length() > BOOKMARK.length()
                ? new Stored(new BookmarkFile(Path.of(text.substring(BOOKMARK.length()))))
                : new Place(zone.place(text));
    }

    Replay asStartOf(Replay replay) throws IOException;

    Replay asEndOf(Replay replay) throws IOException;

    default OptionalLong offset() {
        return this instanceof Place place && place.at() instanceof StartAt.Offset at
                ? OptionalLong.of(at.offset())
                : OptionalLong.empty();
    }

    record Place(StartAt at) implements ReplayPosition {
        @Override
        public Replay asStartOf(Replay replay) {
            return replay.from(at);
        }

        @Override
        public Replay asEndOf(Replay replay) {
            return replay.to(at);
        }
    }

    record Stored(BookmarkFile file) implements ReplayPosition {
        @Override
        public Replay asStartOf(Replay replay) throws IOException {
            return replay.from(file.read());
        }

        @Override
        public Replay asEndOf(Replay replay) throws IOException {
            return replay.to(file.read());
        }
    }
}
