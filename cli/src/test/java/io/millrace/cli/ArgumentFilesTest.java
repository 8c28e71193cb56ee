package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

class ArgumentFilesTest {
    @TempDir
    Path directory;

    private String file(String name, String text) throws IOException {
        return "@" + Files.writeString(directory.resolve(name), text);
    }

    @Test
    void splitsFilesAsPicocliDoes() throws IOException {
        String inner = file("inner", "x @" + directory.resolve("outer"));
        String outer = file("outer", "# comment\r\n--key 'a b' \"c\\td\" '' -1.5 a\\b k=\"v\" x#y\n@@z " + inner);
        String[] typed = {outer, "@", "@@literal", "@" + directory.resolve("absent"), "--topics", inner};
        CommandLine picocli = new CommandLine(CommandSpec.create()).setUnmatchedArgumentsAllowed(true);

        assertThat(ArgumentFiles.expand(List.of(typed)))
                .contains("a b")
                .isEqualTo(picocli.parseArgs(typed).expandedArgs());
    }

    @Test
    void aJsonObjectIsOneArgument() throws IOException {
        String json = "{\"name\": \"a # b\"}";
        assertThat(ArgumentFiles.expand(List.of(file("json", "\uFEFF" + json + "\r\n"))))
                .containsExactly(json);
    }

    @Test
    void readsUtf16WithAMark() throws IOException {
        Path file = Files.writeString(directory.resolve("wide"), "--key Köln", StandardCharsets.UTF_16);
        assertThat(ArgumentFiles.expand(List.of("@" + file))).containsExactly("--key", "Köln");
    }

    @Test
    void namesAnotherEncoding() throws IOException {
        Path file = Files.writeString(directory.resolve("old"), "--key Köln", StandardCharsets.ISO_8859_1);
        FakeTerminal fake = new FakeTerminal();
        assertThat(Main.run(fake.plain(), "@" + file)).isEqualTo(2);
        assertThat(fake.err()).contains(file + " is not valid UTF-8 (line 1). Save it as UTF-8.");
    }
}
