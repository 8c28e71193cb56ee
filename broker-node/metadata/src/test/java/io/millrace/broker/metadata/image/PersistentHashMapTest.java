package io.millrace.broker.metadata.image;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testing.Seeds;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;

class PersistentHashMapTest {
    @Seeds(5)
    void behavesAsAMapAndKeepsItsEarlierVersions(long seed) {
        Random random = new Random(seed);
        PersistentHashMap<Integer, Integer> map = PersistentHashMap.empty();
        Map<Integer, Integer> model = new HashMap<>();
        for (int round = 0; round < 10; round++) {
            PersistentHashMap<Integer, Integer> before = map;
            Map<Integer, Integer> modelBefore = Map.copyOf(model);
            for (int change = random.nextInt(300); change > 0; change--) {
                int key = random.nextInt(100) * 41 + (random.nextInt(4) << 12); // four keys share a piece
                if (random.nextInt(3) == 0) {
                    map = map.without(key);
                    model.remove(key);
                } else {
                    int value = random.nextInt(3);
                    map = map.with(key, value);
                    model.put(key, value);
                }
            }

            assertEqual(map, model);
            assertEqual(before, modelBefore);
            assertThat(map.differingFrom(before))
                    .containsExactlyInAnyOrderElementsOf(
                            Stream.concat(model.keySet().stream(), modelBefore.keySet().stream())
                                    .distinct()
                                    .filter(key -> !Objects.equals(model.get(key), modelBefore.get(key)))
                                    .toList());
        }
    }

    private static void assertEqual(PersistentHashMap<Integer, Integer> map, Map<Integer, Integer> model) {
        PersistentHashMap<Integer, Integer> rebuilt = PersistentHashMap.empty();
        for (Map.Entry<Integer, Integer> entry : model.entrySet()) {
            assertThat(map.get(entry.getKey())).isEqualTo(entry.getValue());
            rebuilt = rebuilt.with(entry.getKey(), entry.getValue());
        }
        assertThat(map.size()).isEqualTo(model.size());
        assertThat(map.values().sorted().toList())
                .isEqualTo(model.values().stream().sorted().toList());
        assertThat(map).isEqualTo(rebuilt).hasSameHashCodeAs(rebuilt).isNotEqualTo(rebuilt.with(-1, 0));
    }
}
