package io.millrace.replay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.v1.Bookmark;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class BookmarksTest {
    private static final Bookmark BOOKMARK = Bookmarks.of(
            ByteString.copyFromUtf8("sixteen bytes???"),
            Map.of(0, Bookmarks.mark(0, -1), 1, Bookmarks.START, 2, Bookmarks.mark(Long.MAX_VALUE, 7)));
    private static final String TEXT = Bookmarks.text(BOOKMARK);

    private static void assertInvalid(String text) {
        assertThatThrownBy(() -> Bookmarks.parse(text))
                .isInstanceOfSatisfying(
                        FaultException.class, e -> assertThat(e.fault().code()).isEqualTo(ErrorCode.INVALID_REQUEST));
    }

    @Test
    void survivesOtherSpellings() {
        assertThat(List.of(
                        TEXT,
                        "\uFEFF" + TEXT + "\r\n",
                        TEXT.substring(0, 20) + "\n" + TEXT.substring(20),
                        Base64.getUrlEncoder().withoutPadding().encodeToString(BOOKMARK.toByteArray())))
                .extracting(Bookmarks::parse)
                .containsOnly(BOOKMARK);
    }

    @Test
    void everyCutIsRefused() {
        for (int length = 0; length < TEXT.replace("=", "").length(); length++) {
            assertInvalid(TEXT.substring(0, length));
        }
    }

    @Test
    void otherTextIsRefused() {
        List.of(
                        "null",
                        "{\"0\": 5}",
                        "12345678",
                        "A".repeat(Bookmarks.MAX_CHARS + 4),
                        Bookmarks.text(Bookmarks.of(ByteString.EMPTY, Map.of(0, Bookmarks.mark(-1, 0)))))
                .forEach(BookmarksTest::assertInvalid);
    }
}
