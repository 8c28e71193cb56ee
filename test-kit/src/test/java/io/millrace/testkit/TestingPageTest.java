package io.millrace.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TestingPageTest {
    @ParameterizedTest
    @ValueSource(classes = {SpringKafkaTest.class, SpringAmqpTest.class})
    void thePageShowsTheTestsThatRun(Class<?> test) throws IOException {
        String source = Files.readString(Path.of("src/test/java", test.getName().replace('.', '/') + ".java"));
        assertThat(Files.readString(Path.of("../docs/develop/testing.md")))
                .contains(source.substring(source.indexOf("@SpringBootTest")));
    }
}
