package io.millrace.storage.clean;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.storage.Extent;
import io.millrace.storage.PartitionIndex;
import io.millrace.storage.Rows;
import io.millrace.storage.index.ExtentRow;
import io.millrace.storage.index.ExtentRows;
import io.millrace.storage.index.MemoryPartitionIndex;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ExtentSearchTest {
    private static final int PARTITIONS = 5;
    private static final int ROWS_PER_FILE = 20;

    private final PartitionIndex.Transaction rows = new MemoryPartitionIndex().begin();
    private final ExtentSearch search = new ExtentSearch();
    private int visited;

    private ExtentRow put(int partition, long offset, int file) {
        ExtentRow row = ExtentRow.ofBatch(partition, offset, offset, new Extent(file, 0, 100), 0, 1, 0);
        ExtentRows.put(rows, row, 0);
        return row;
    }

    private List<ExtentRow> fill(int file) {
        List<ExtentRow> added = new ArrayList<>();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            for (int i = 0; i < ROWS_PER_FILE; i++) {
                added.add(put(partition, (long) file * ROWS_PER_FILE + i, file));
            }
        }
        return added;
    }

    @SuppressWarnings("unchecked")
    private List<ExtentRow> find(int file, @Nullable ExtentRow behind, int limit) {
        visited = 0;
        Rows counting = (Rows) Proxy.newProxyInstance(
                Rows.class.getClassLoader(), new Class<?>[] {Rows.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("scan")) {
                        var visitor = (BiPredicate<byte[], byte[]>) arguments[3];
                        arguments[3] = (BiPredicate<byte[], byte[]>) (key, value) -> {
                            visited++;
                            return visitor.test(key, value);
                        };
                    }
                    return method.invoke(rows, arguments);
                });
        return search.find(counting, Set.of(file), behind, limit, Long.MAX_VALUE);
    }

    @Test
    void theCostOfANewFileDoesNotGrowWithTheShard() {
        List<List<ExtentRow>> files =
                IntStream.range(0, 30).mapToObj(this::fill).toList();
        for (int file = 0; file < 30; file++) {
            List<ExtentRow> added = files.get(file);

            assertThat(find(file, null, 1000)).isEqualTo(added);
            assertThat(visited).isLessThanOrEqualTo(2 * added.size() + 2 * PARTITIONS);
        }
    }

    @Test
    void continuesBehindAnExtent() {
        List<ExtentRow> added = fill(0);
        fill(1);

        assertThat(find(0, null, 30)).isEqualTo(added.subList(0, 30));
        assertThat(find(0, added.get(29), 1000)).isEqualTo(added.subList(30, added.size()));
    }

    @Test
    void findsOlderFilesAndRowsThatACompactionHasWritten() {
        List<ExtentRow> oldest = fill(0);
        List<ExtentRow> newest = fill(1);
        assertThat(find(1, null, 1000)).isEqualTo(newest);

        assertThat(find(0, null, 1000)).isEqualTo(oldest);
        ExtentRow replacement = put(2, 3, 2);
        assertThat(find(2, null, 1000)).containsExactly(replacement);
    }
}
