package io.millrace.common;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TextFilesTest {
    private static final String TEXT = "rack: a\r\ncity: Köln \ud83d\ude80\r\n";

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"})
    void aMarkNamesTheEncodingAndIsNoPartOfTheText(Charset charset) throws IOException {
        for (String text : List.of(TEXT, "x", "")) {
            assertThat(TextFiles.decode(("\uFEFF" + text).getBytes(charset), "a.txt"))
                    .isEqualTo(text);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {TEXT, "x", ""})
    void textWithoutAMarkIsUtf8(String text) throws IOException {
        assertThat(TextFiles.decode(text.getBytes(StandardCharsets.UTF_8), "a.txt"))
                .isEqualTo(text);
    }

    @Test
    void namesTheFileTheLineAndTheRemedy() {
        assertThatThrownBy(() -> TextFiles.decode(TEXT.getBytes(Charset.forName("windows-1252")), "a.txt"))
                .hasMessage("a.txt is not valid UTF-8 (line 2). Save it as UTF-8.");
        byte[] wide = ("\uFEFF" + TEXT).getBytes(StandardCharsets.UTF_16LE);
        assertThatThrownBy(() -> TextFiles.decode(Arrays.copyOf(wide, wide.length - 1), "a.txt"))
                .hasMessage("a.txt is not valid UTF-16LE (line 2). Save it as UTF-8.");
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-16LE", "UTF-16BE"})
    void refusesUtf16WithoutAMark(Charset charset) {
        for (String text : List.of(TEXT, "ascii")) {
            assertThatThrownBy(() -> TextFiles.decode(text.getBytes(charset), "a.txt"))
                    .hasMessage("a.txt has zero bytes, as UTF-16 without a byte order mark does. Save it as UTF-8.");
        }
    }
}
